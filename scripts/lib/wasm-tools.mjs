import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { createEnvironment, runs } from './preparation.mjs';
import { ROOT } from './root.mjs';

const TOOLS = join(ROOT, 'node_modules/.cache/wasm');
const CRATES = {
  'wasm-tools': ['wasm-tools@1.264.0', '--features', 'component'],
  wasmtime: ['wasmtime-cli@36.0.20', '--features', 'run,serve,compile'],
};
const UNOPTIMISED = { CARGO_PROFILE_RELEASE_OPT_LEVEL: '0', CARGO_PROFILE_RELEASE_LTO: 'off' };

const isIn = (places, name) => places.some((place) => existsSync(join(place, name)));

/** Builds the missing tools from their makers' crates. Debian 12 has no package of either. */
export function installWasmTools() {
  const path = process.env.PATH.split(delimiter);
  const missing = Object.keys(CRATES).filter((name) => !isIn([join(TOOLS, 'bin'), ...path], name));
  if (missing.length === 0) return;
  const places = [...path, join(TOOLS, 'rust/bin')];
  if (!isIn(places, 'cargo')) createEnvironment(join(TOOLS, 'rust'), ['rust=1.95'], ['cargo']);
  if (!isIn(places, 'cargo')) return;

  const env = { ...process.env, ...UNOPTIMISED, PATH: places.join(delimiter) };
  for (const name of missing) {
    console.log(`${name} is not on PATH; building it with cargo, once. Both tools together take about ten minutes`);
    if (runs('cargo', ['install', '--locked', '--no-default-features', '--root', TOOLS, ...CRATES[name]], env))
      continue;
    console.log(`${name} is missing, and cargo did not build it: the proof that needs it is skipped`);
    return;
  }
}
