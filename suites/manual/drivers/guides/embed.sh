# The programs start their own members. `node --test` would skip its files if it saw that a test has started it.
unset NODE_TEST_CONTEXT
ln -s ../node_modules node_modules
rest
