import { randomUUID } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Answer, RolloutAnswer, SteerVerb, TransactionResultAnswer } from '@idunn/client';
import { addAttended } from '../../tests/e2e/lib/attended.ts';
import type { Fleet } from '../../tests/e2e/lib/fleet.ts';
import { until } from '../../tests/e2e/lib/until.ts';
import { portOf } from './stage.ts';

export type Manner = 'good' | 'failing' | 'slow';
/**
 * `start`: a new process does not listen yet. `answers`: requests for `/held` stay open. `admission`: so does the one
 * that Idunn sends through the route, whose answer an admission needs.
 */
type Gate = 'start' | 'answers' | 'admission';

export const SLOW_MS = 500;
export const SHARES = [20, 50] as const;

/** It knows nothing of Idunn, and its health check passes in every manner: only real requests show a fault. */
const server = (work: string, manner: Manner): string => `// ${randomUUID()}
import { existsSync } from 'node:fs';
import { createServer } from 'node:http';
import { setTimeout as pause } from 'node:timers/promises';
const passGate = async (name) => { while (existsSync('${work}/gate-' + name)) await pause(20); };
await passGate('start');
createServer(async (request, response) => {
  if (request.url === '/held') await passGate('answers');
  if (request.url === '/health' && request.headers['x-forwarded-for']) await passGate('admission');
  if (request.url === '/') await pause(${manner === 'slow' ? SLOW_MS : 20});
  if (request.url === '/' && ${manner === 'failing'}) response.statusCode = 500;
  response.end(JSON.stringify({ pid: process.pid }));
}).listen(Number(process.argv[2]), '127.0.0.1');
`;

export function valueOf<T>(answer: Answer<T>): T {
  if (!answer.ok) throw new Error(`${answer.refusal.code}: ${answer.refusal.reason}`);
  return answer.value;
}

/** Writes the policy, and lets the target's binding name it. */
export async function bindPolicy(fleet: Fleet, target: string, windowMs: number, rules = ''): Promise<void> {
  const stages = SHARES.map((share) => `{ share = ${share}, window_ms = ${windowMs} }`).join(', ');
  const [policy, binding] = [`policies/${target}.toml`, `bindings/${target}.toml`].map((file) =>
    join(fleet.directory, file),
  ) as [string, string];
  await mkdir(join(fleet.directory, 'policies'), { recursive: true });
  await writeFile(
    `${policy}.new`,
    `schema = "idunn.policy/v1"

[rollout]
stages = [${stages}]
min_requests = 50
settle_ms = 20_000

[rollout.pass]
success = 0.99
${rules}
`,
  );
  await rename(`${policy}.new`, policy);
  const text = await readFile(binding, 'utf8');
  if (!/^policy/m.test(text)) await writeFile(binding, text.replace(/^target = .*$/m, `$&\npolicy = "${target}"`));
}

/** The stateless target `web` of a fleet, and the ways to deploy and watch it. */
export class Canary {
  readonly port: number;
  readonly #fleet: Fleet;

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
    this.port = portOf(fleet) + 19;
  }

  async add(windowMs: number, rules?: string): Promise<void> {
    await addAttended(this.#fleet, {
      target: 'web',
      files: { 'server.mjs': server(this.#fleet.work, 'good') },
      service:
        'path = "server.mjs"\ninterpreter = "node"\nargs = [{ slot = "endpoint-port" }]\nprotocol = "http"\nrouted = true',
      health: 'kind = "http"\npath = "/health"\ninterval_ms = 100',
      interpreter: { name: 'node', path: process.execPath },
      port: this.port,
      // A bad version must get past the replay, to be judged by its share.
      binding: '[rehearsal]\nreplay = "warn"\n',
    });
    await bindPolicy(this.#fleet, 'web', windowMs, rules);
  }

  commit(manner: Manner): Promise<string> {
    return this.#fleet.commit({ 'web/server.mjs': server(this.#fleet.work, manner) });
  }

  gate(name: Gate, state: 'closed' | 'open'): Promise<void> {
    const file = join(this.#fleet.work, `gate-${name}`);
    return state === 'closed' ? writeFile(file, '') : rm(file, { force: true });
  }

  /** Begins a deployment, and answers its transaction. */
  async begin(): Promise<string> {
    const request = { kind: 'up', operationId: randomUUID(), target: 'web', ref: null } as const;
    return valueOf(await this.#fleet.client.command(request)).transaction;
  }

  async steer(verb: SteerVerb): Promise<void> {
    valueOf(await this.#fleet.client.steerRollout('web', verb, { operationId: randomUUID() }));
  }

  async rollout(transaction: string): Promise<RolloutAnswer | null> {
    const answer = await this.#fleet.client.rollout('web');
    return answer.ok && answer.value.transaction === transaction ? answer.value : null;
  }

  async result(transaction: string): Promise<TransactionResultAnswer> {
    const look = async () => valueOf(await this.#fleet.client.transaction(transaction));
    return (await until(look, ({ result }) => result !== null)).result as TransactionResultAnswer;
  }

  async admittedPid(): Promise<number | undefined> {
    return valueOf(await this.#fleet.client.status('web')).targets[0]?.admitted?.processes[0]?.pid;
  }

  /** Its living processes by the kernel's word: those that run a release of this fleet. */
  pids(): readonly number[] {
    const isOurs = (pid: string): boolean => {
      try {
        const [, entry = ''] = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
        return entry.startsWith(`${this.#fleet.work}/`) && entry.endsWith('/server.mjs');
      } catch {
        return false;
      }
    };
    return readdirSync('/proc').flatMap((name) => (/^\d+$/.test(name) && isOurs(name) ? Number(name) : []));
  }
}

/** The stages that passed on evidence, in the order of the decisions. */
export const passedStages = (rollout: RolloutAnswer | null): string =>
  (rollout?.decisions ?? []).flatMap(({ verdict, stage }) => (verdict === 'pass' ? stage : [])).join();

export const EVERY_STAGE = SHARES.map((_, index) => index + 1).join();
