#!/usr/bin/env node
// The earlier path of the installed command. That is CommonJS now, which starts faster.
import "./installed.cjs";
