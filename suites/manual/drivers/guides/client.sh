# Runs the first program against one member. node-examples.test.ts runs the TypeScript examples.
one_member
rest
test "$(quorate get config/mode)" = fast
