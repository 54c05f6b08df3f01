# `npm start` has its own test, so one member takes its place here.
ln -s "$ROOT/bin" bin
one_member
rest
