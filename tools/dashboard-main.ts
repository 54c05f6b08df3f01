/** Bundles only the dashboard, from its sources and without checking types: the quick step while working on it. */
import { join } from "node:path";
import { bundleDashboard } from "./package/dashboard-bundle.ts";
import { replaceFolder } from "./package/replace-folder.ts";

replaceFolder(join(import.meta.dirname, "../dist/ui"), await bundleDashboard());
