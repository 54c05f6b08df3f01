# The command needs no member.
rest
