import { parseArgs } from 'node:util';
import { proofNames } from '../scripts/lib/proofs.mjs';
import type { Proof } from './lib/proof.ts';
import { prove } from './lib/prove.ts';

/** Without a name lists the proofs; with one runs it, and prints one JSON line last. */
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { quick: { type: 'boolean', default: false }, list: { type: 'boolean', default: false } },
});

const names = proofNames();

const load = async (name: string): Promise<Proof> =>
  ((await import(new URL(`${name}.proof.ts`, import.meta.url).href)) as { proof: Proof }).proof;

const [name] = positionals;
if (values.list) {
  for (const each of names) console.log(each);
} else if (name === undefined) {
  for (const each of names) console.log(`${each.padEnd(20)} ${(await load(each)).promise}`);
  console.log('\nRun one: npm run proof -- NAME [--quick]');
} else if (!names.includes(name)) {
  console.error(`There is no proof named '${name}'. Known: ${names.join(', ')}.`);
  process.exitCode = 2;
} else {
  await prove(await load(name), values.quick);
}
