# Runs the commands against one member, and changes the watched key from a second terminal.
one_member
section Keys
test -z "$(quorate get --prefix jobs/)"

quorate put config/mode slow
background watch "React to changes"
await grep -qsx slow mode.txt
quorate put config/mode fast
await grep -qsx fast mode.txt
stop watch

rest
complete -p quorate
