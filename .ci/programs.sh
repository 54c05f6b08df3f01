# Names the folder of the programs that .ci/install installs. It is outside the checkout, so that it survives `npm ci`.
# packages/testkit/src/programs/node-programs.ts has the same default.
export QUORATE_PROGRAMS=${QUORATE_PROGRAMS:-$HOME/.cache/quorate-tests}
