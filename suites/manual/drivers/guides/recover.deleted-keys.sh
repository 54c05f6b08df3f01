# Gets deleted keys back from the cluster's old revisions, and after a compaction from an encrypted backup.
# Needs: bucket age
OUTAGE="Keys were deleted by mistake"
source "$ROOT/suites/manual/drivers/guides/outages.bash"

boot
back_up
substitute "--rev 4711" "--rev $GOOD"
quorate del --prefix config/ --yes
section "$OUTAGE"
test "$(quorate get config/mode)" = fast

quorate del --prefix config/ --yes
quorate compact "$(revision_of probe 1)"
quorate backup restore "$BACKUP" --identity key.txt --revision "$GOOD" --prefix config/ --yes
test "$(quorate get config/mode)" = fast
serves
