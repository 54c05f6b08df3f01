# Fills the quota of two clusters. The alarm of the first ends by itself, and that of the second must be disarmed.
OUTAGE="NOSPACE"
source "$ROOT/suites/manual/drivers/guides/outages.bash"

fill_and_free() {
  while quorate put big < value; do :; done
  symptom refuses "database space exceeded"
  symptom shows "The NOSPACE alarm blocks all writes"
  block "$OUTAGE" 1
}
head -c 500000 /dev/zero > value
substitute "compact 4711" 'compact "$(current_revision)"'
USUAL=(--quota-backend-bytes 8000000)
boot
fill_and_free
serves

crash m1 m2 m3
rm -r data m?.log
USUAL+=(--auto-disarm-nospace=false)
boot
fill_and_free
refuses "database space exceeded"
block "$OUTAGE" 2
serves
