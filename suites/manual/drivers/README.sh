# `npm start` has its own test, so one member takes its place here.
in_checkout
one_member
rest
