import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { parseArgs } from 'node:util';
import type { Benchmark } from './lib/benchmark.ts';
import { publish } from './lib/publish.ts';
import { resultOf } from './lib/result.ts';
import { tablesOf } from './lib/tables.ts';
import { withFigures } from './project/readme.ts';

const all = new Map<string, Benchmark>();
for (const file of globSync(join('**', '*.bench.ts'), { cwd: import.meta.dirname }).sort()) {
  const { benchmark } = (await import(join(import.meta.dirname, file))) as { benchmark: Benchmark };
  all.set(basename(file, '.bench.ts'), benchmark);
}

const USAGE = `usage: npm run bench -- [NAME…] [--quick] [--json] [--write]
  --quick  does less, to show that it works
  --json   prints a line of JSON for each benchmark, in place of its tables
  --write  keeps the results in bench/results/, and their tables and plots in docs/contributing/benchmarks.md

Without a name it runs those that have no star.
${[...all].map(([name, { about, onRequest }]) => `${onRequest ? '*' : ' '} ${name.padEnd(12)} ${about}`).join('\n')}`;

function stop(message: string): never {
  console.error(`${message}\n\n${USAGE}`);
  process.exit(2);
}

function readWords() {
  const flag = { type: 'boolean', default: false } as const;
  try {
    return parseArgs({ allowPositionals: true, options: { quick: flag, json: flag, write: flag, help: flag } });
  } catch (error) {
    return stop((error as Error).message.split('. ')[0] ?? '');
  }
}

const { values, positionals } = readWords();
if (values.help) {
  console.log(USAGE);
  process.exit(0);
}
if (values.quick && values.write) stop('The figures of a quick run are not kept: leave out --quick or --write.');
const chosen =
  positionals.length === 0
    ? [...all].filter(([, { onRequest }]) => !onRequest)
    : positionals.map((name) => [name, all.get(name) ?? stop(`There is no benchmark named '${name}'.`)] as const);

// A benchmark that has something to end listens for the signal itself. It fails meanwhile, and no other may start.
let interrupted = false;
for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.on(signal, () => {
    if (!interrupted && process.listenerCount(signal) === 1) process.exit(130);
    interrupted = true;
  });
}

async function measure(name: string, benchmark: Benchmark): Promise<void> {
  console.error(`${name}: ${benchmark.about}`);
  const begunMs = performance.now();
  const note = (text: string): void =>
    console.error(`  ${((performance.now() - begunMs) / 1_000).toFixed(1).padStart(6)} s  ${text}`);
  const lack = await benchmark.prepare?.();
  if (lack !== undefined) {
    process.exitCode = 1;
    return note(`skipped: ${lack}`);
  }
  const result = await resultOf(name, benchmark, { quick: values.quick, note });
  if (interrupted) return;
  console.log(values.json ? JSON.stringify(result) : `\n## ${name}\n\n${tablesOf(result)}\n`);
  for (const { holds, says } of result.claims ?? []) {
    note(`${holds ? 'holds ' : 'BROKEN'}  ${says}`);
    if (!holds) process.exitCode = 1;
  }
  if (!values.write) return;
  const inPage = publish(join(import.meta.dirname, '..'), result);
  note(`wrote bench/results/${name}.json${inPage ? ' and its part of docs/contributing/benchmarks.md' : ''}`);
  if (name !== 'project') return;
  const readme = join(import.meta.dirname, '../README.md');
  writeFileSync(readme, withFigures(readFileSync(readme, 'utf8'), result));
  note('wrote the table of README.md');
}

for (const [name, benchmark] of chosen) {
  try {
    await measure(name, benchmark);
  } catch (error) {
    if (!interrupted) console.error(`${name} gave no result:`, error);
    process.exitCode = 1;
  }
  if (interrupted) process.exit(130);
}
process.exit();
