import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { appendFile, chmod, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import type { TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { freePort } from '@idunn/router/testing';
import { endFleet } from '../../../scripts/lib/end-fleet.mjs';
import { IDUNN } from './fleet.ts';
import { type Block, blocksOf } from './page.ts';
import { until } from './until.ts';
import { removeCreatedUsers } from './users.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
const BIN = join(ROOT, 'node_modules/.bin');

/** The reader's home, with the empty directory that a guide begins in. */
export interface Home {
  readonly home: string;
  readonly source: string;
  readonly fleet: string;
}

export interface Differences {
  /** Texts of the page, and what stands for each on this machine. */
  readonly replace?: Readonly<Record<string, string>>;
  /** The heading at which the reader begins. */
  readonly from?: string;
  /** The heading at which the reader stops. */
  readonly upTo?: string;
  /** What curl reads without changing anything may take a moment to become true. */
  readonly isPatient?: boolean;
  /** Fills in a placeholder of a command, whose value an earlier command printed. */
  readonly fill?: (word: string) => string;
  /** Called after each command, with its output. */
  readonly after?: (words: readonly string[], said: string) => Promise<void>;
}

/** Answers what makes a reader's home. All of them have one `~/fleet`, which is ended with the test. */
export async function readerHomes(t: TestContext): Promise<() => Promise<Home>> {
  const work = await mkdtemp('/tmp/ie2e-');
  await chmod(work, 0o755);
  const fleet = join(work, 'fleet');
  t.after(async () => {
    await endFleet({ fleet, runtime: join(fleet, 'run'), graceMs: 5_000 });
    execFileSync('chmod', ['-R', 'u+w', work]);
    await rm(work, { recursive: true, force: true });
    await removeCreatedUsers('fleet');
  });
  return async () => {
    const home = await mkdtemp(join(work, 'home-'));
    const source = join(home, 'source');
    await mkdir(source);
    await writeFile(join(home, '.gitconfig'), '[user]\nname = Reader\nemail = reader@example.org\n');
    return { home, source, fleet };
  };
}

/**
 * Does what a page of docs/guides says: writes its files, applies its diffs and runs its commands. curl must print
 * exactly the lines below it; another command must print each of them somewhere. `…` stands for any text.
 */
export async function followGuide(name: string, reader: Home, differences: Differences = {}): Promise<void> {
  const { home, source, fleet } = reader;
  const replace = { '~/fleet': fleet, '~/': `${home}/`, '8100': String(await freePort()), ...differences.replace };
  const whole = await readFile(join(ROOT, 'docs/guides', `${name}.md`), 'utf8');
  const written = whole.slice(
    differences.from === undefined ? 0 : whole.indexOf(differences.from),
    differences.upTo === undefined ? undefined : whole.indexOf(differences.upTo),
  );
  const blocks = blocksOf(Object.entries(replace).reduce((page, [from, to]) => page.replaceAll(from, to), written));
  assert.ok(
    blocks.filter((block) => block.kind === 'command' && /^(?:up|--fleet)$/.test(block.words[1] ?? '')).length >= 2,
  );
  const { PATH, NODE_COMPILE_CACHE } = process.env;
  const env = { HOME: home, LANG: 'C.UTF-8', PATH: `${BIN}:${PATH}:/usr/sbin`, NODE_COMPILE_CACHE };
  const run = ([program = '', ...rest]: readonly string[]): Promise<{ code: number; out: string; said: string }> => {
    const [file, words] = program === 'idunn' ? ['node', [IDUNN, ...rest]] : [program, rest];
    return new Promise((done) => {
      execFile(file, words, { cwd: source, env }, (error, out, err) =>
        done({ code: error === null ? 0 : Number(error.code), out, said: out + err }),
      );
    });
  };
  for (const block of blocks) {
    if (block.kind === 'file') await write(resolve(source, block.name), block);
    else if (block.words[0] === 'export') Object.assign(env, Object.fromEntries([block.words[1]?.split('=') ?? []]));
    else {
      const { words, output } = block;
      const isCurl = words[0] === 'curl';
      // Cuts between lines are allowed anyway, and a wildcard for each would make a mismatch very slow.
      const printed = output.filter((line) => line !== '…');
      const lines = printed.map((line) => line.trim().split('…').map(literally).join('.*'));
      const shown = new RegExp(isCurl ? `^${lines.join('\n')}\n$` : lines.join('[^]*'));
      const isPatient = differences.isPatient === true && isCurl && !words.includes('-d');
      const { code, out, said } = await until(
        () => run(words.map((word) => differences.fill?.(word) ?? word)),
        (ran) => !isPatient || shown.test(ran.out),
      );
      assert.equal(code, block.code, `${words.join(' ')}\n${said}`);
      assert.match(isCurl ? out : said, shown, `${words.join(' ')}\n${said}`);
      if (words[1] === 'init') assert.deepEqual(doubtsIn(said.split('\n')), doubtsIn(output), said);
      await differences.after?.(words, said);
    }
  }
}

/** A guide must show every doubt of `idunn init`. */
const doubtsIn = (lines: readonly string[]): string[] => lines.filter((line) => line.startsWith('  ? '));

const literally = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');

async function write(file: string, { language, text }: Extract<Block, { kind: 'file' }>): Promise<void> {
  await mkdir(dirname(file), { recursive: true });
  if (language !== 'diff') return writeFile(file, text);
  const without = (sign: string): string =>
    text.replace(/^(.)(.*\n)/gm, (_, first: string, line: string) => (first === sign ? '' : line));
  if (without('+') === '') return appendFile(file, `\n${without('-')}`);
  const around = (await readFile(file, 'utf8')).split(without('+'));
  assert.equal(around.length, 2, `the diff fits one place of ${file}`);
  await writeFile(file, around.join(without('-')));
}
