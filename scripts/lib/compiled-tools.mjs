// @ts-check
// The tools that must be compiled here. That takes minutes, so a run installs only those that its proofs need.
import { installWasmTools } from './wasm-tools.mjs';
import { installWineTools } from './wine-tools.mjs';

/** @type {readonly { neededBy: RegExp, install: () => unknown }[]} */
const TOOLS = [
  { neededBy: /^proofs\/component\./, install: installWasmTools },
  { neededBy: /^proofs\/[a-z-]+-wine\./, install: installWineTools },
];

/** @param {readonly string[]} files The files of the tests and proofs that are about to run. */
export const installersFor = (files) =>
  TOOLS.filter(({ neededBy }) => files.some((file) => neededBy.test(file))).map(({ install }) => install);

/** @param {readonly string[]} files */
export async function installCompiledTools(files) {
  for (const install of installersFor(files)) {
    try {
      await install();
    } catch (error) {
      // The other tests of a long run do not need the tool. Its own proofs are counted as not run.
      console.error(`${install.name} failed: ${error instanceof Error ? error.message : String(error)}`);
    }
  }
}
