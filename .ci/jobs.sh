# Runs the jobs of a plan as steps. tools/ci/main.ts writes the plan, and describes its lines.

plan=$steps_folder/plan
SKIPS=--expect-skips=.ci/skips/rights
[[ ${QUORATE_NO_SKIPS:-} != 1 ]] || SKIPS=--expect-skips=/dev/null

# The jobs' commands do what `npm test`, `npm run suite` and `npm run sim` do, without building again.
tests() { node tools/runner/main.ts "$SKIPS" "$@"; }
suite() { node suites/main.ts "$@"; }
sim() { node packages/sim/src/sim-main.ts "$@"; }

# run_part PART: runs its commands one after another, and then its test files together.
run_part() {
  local job jobs words files=()
  mapfile -t jobs < <(sed -n "s/^run $1 //p" "$plan")
  for job in "${jobs[@]}"; do
    read -ra words <<<"$job"
    if ((${#words[@]} == 1)); then files+=("./$job"); else check "$job" "${words[@]}"; fi
  done
  ((${#files[@]} == 0)) || check "$1: ${#files[@]} test files" tests --times="$times_file" "${files[@]}"
}

print_left_out() {
  grep -q '^--share' "$plan" || return 0
  echo "=== left out, each with the arguments of .ci/run that include it"
  grep '^--share' "$plan" | sort
}

print_share() {
  local count
  count=$(grep -c '^--share' "$plan") || return 0
  echo $'\n'"This run had $(sed -n 's/^# //p' "$plan"). It left out $count jobs, which are listed above."
  echo "To run them all: .ci/run --full. To run one share: .ci/run --share=N. To run one file: npm test -- FILE."
}
