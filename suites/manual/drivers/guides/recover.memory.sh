# Loads keys until the members reach their memory limit, and then deletes them.
OUTAGE="Memory"
source "$ROOT/suites/manual/drivers/guides/outages.bash"

# The election timeout also gives the deletion more time on a busy machine.
USUAL=(--memory-limit-bytes 100000000 --election-timeout 3000)
boot
node -e 'for (let i = 0; i < 2e4; i++) console.log(JSON.stringify({ key: "jobs/" + i + "x".repeat(1000), value: "" }))' > jobs
if quorate load jobs; then exit 1; fi
symptom refuses "a member is near its memory limit"
symptom shows "has reached its memory limit"
substitute "compact 4711" 'compact "$(current_revision)"'
section "$OUTAGE"
serves
