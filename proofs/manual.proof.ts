import { existsSync } from 'node:fs';
import type { Scope } from '../tests/e2e/lib/fleet.ts';
import { NO_PEBBLE } from '../tests/e2e/lib/pebble.ts';
import { NO_REGION } from '../tests/e2e/lib/region.ts';
import { CHAPTERS } from './lib/manual/chapters.ts';
import { makeMachines } from './lib/manual/machines.ts';
import { follow } from './lib/manual/reader.ts';
import { claim, type Proof, type ProofRun } from './lib/proof.ts';
import { withScope } from './lib/stage.ts';

const PROGRAMS = ['sudo', 'script', 'sqlite3', 'psql', 'npm'].map((name) => `/usr/bin/${name}`);
const SERVERS = ['sshd', 'nginx', 'haproxy'].map((name) => `/usr/sbin/${name}`);
const MISSING = [...PROGRAMS, ...SERVERS].find((program) => !existsSync(program));
/** The other five boot nine servers between them. */
const QUICK = ['promises', 'operation', 'shop', 'several', 'names'];

export const proof: Proof = {
  name: 'manual',
  promise: 'The command blocks of the manual work as they are written.',
  skip: NO_REGION || NO_PEBBLE || (MISSING !== undefined && `${MISSING} is not installed`),
  run: (options) => withScope((scope) => manual(scope, options)),
};

async function manual(scope: Scope, { quick, note }: ProofRun): ReturnType<Proof['run']> {
  const chosen = process.env['IDUNN_MANUAL']?.split(',') ?? (quick ? QUICK : Object.keys(CHAPTERS));
  const chapters = Object.entries(CHAPTERS).filter(([name]) => chosen.includes(name));
  const machines = await makeMachines(scope);
  const wrong: string[] = [];
  const counts = { blocks: 0, commands: 0 };
  await Promise.all(
    chapters.map(async ([name, steps]) => {
      for (const step of steps) {
        const block = `${step.page}: ${step.begins}`;
        try {
          const typed = await follow(step, machines, name);
          counts.commands += typed;
          counts.blocks += 1;
          note(block);
        } catch (error) {
          wrong.push(block);
          note(`WRONG ${block}: ${error instanceof Error ? error.message : String(error)}`);
        }
      }
    }),
  );
  return {
    figures: { chapters: chapters.length, ...counts, wrong },
    claims: [
      claim('each command ended as its page says, and did what it says', wrong.length === 0),
      claim('each block was typed', counts.blocks > 0 && counts.commands >= counts.blocks),
    ],
  };
}
