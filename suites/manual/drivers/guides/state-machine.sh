# Compiles the programs against the package's types, and runs them. The upgrade must fail with the old `snapshotVersion`.
rest
sed 's/override version = 2;/& snapshotVersion = 1;/' upgrade.mts > old-number.mts
node "$ROOT/node_modules/typescript/bin/tsc" --strict --module nodenext --target es2022 \
  --types node --typeRoots "$ROOT/node_modules/@types" ./*.mts
node simulate.mjs
node upgrade.mjs
if node old-number.mjs > old-number.log 2>&1; then false; fi
logs old-number BadMachine
