# Compiles the programs against the package's types, and runs them. The upgrade must fail without its `snapshotVersion`.
rest
grep -v snapshotVersion upgrade.mts > undeclared.mts
node "$ROOT/node_modules/typescript/bin/tsc" --strict --module nodenext --target es2022 \
  --types node --typeRoots "$ROOT/node_modules/@types" ./*.mts
node simulate.mjs
node upgrade.mjs
if node undeclared.mjs > undeclared.log 2>&1; then false; fi
logs undeclared BadMachine
