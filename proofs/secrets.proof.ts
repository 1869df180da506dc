import { readFile, rm, writeFile } from 'node:fs/promises';
import type { Fleet, Ran } from '../tests/e2e/lib/fleet.ts';
import {
  addSecretService,
  digestOf,
  freshValue,
  piped,
  type SecretService,
  spareOf,
} from '../tests/e2e/lib/secrets.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { Hunt } from './lib/hunt.ts';
import { claim, type Proof } from './lib/proof.ts';
import { withFleet } from './lib/stage.ts';

const LOOK_MS = 20;

/** The operator's own files, and what an activation that is not retired was given: its files, and its gate's orders. */
const GIVEN = /^(?:operator\/(?:api-key|vault)|run\/(?:a|own)\/\w+\/(?:secrets\/[^/]+|orders\.json))$/;

export const proof: Proof = {
  name: 'secrets',
  promise: 'A value that a program and its build both print is found nowhere but where it belongs.',
  run: ({ quick, note }) =>
    withFleet(async (fleet) => {
      const hunt = new Hunt();
      const looking = setInterval(() => hunt.processes(), LOOK_MS);
      try {
        await fleet.daemon();
        const life = new Life(fleet, await addSecretService(fleet, 'gated'), hunt);
        await life.begin();
        note('deployed');
        await life.fail();
        note('a build, a rehearsal and the vault have failed');
        for (let round = 0; round < (quick ? 1 : 10); round++) await life.rotate();
        note('rotated');
        await life.reboot();
        await life.search();
        const { rotations, wrong, redactions, belonging, environments } = life;
        const leaks = [...hunt.leaks];
        const { values, commandLines, searched } = hunt;
        return {
          figures: { values, rotations, ...searched, commandLines, redactions, belonging, leaks, wrong },
          claims: [
            claim('no value is in an answer, a command line, or a file where it does not belong', leaks.length === 0),
            claim('every command ended as expected, and the program had the deployed values', wrong.length === 0),
            claim('the search finds the values where they belong', belonging > 0),
            claim('the values were printed: answers show where they stood', redactions > 0),
            claim('only the program has a value in its environment', [...environments].join() === 'the program'),
          ],
        };
      } finally {
        clearInterval(looking);
      }
    }),
};

/** The life of the teller's secrets, searched at each stage. */
class Life {
  readonly #fleet: Fleet;
  readonly #service: SecretService;
  readonly #hunt: Hunt;
  readonly #now = { variable: '', command: '', slot: '', directory: '' };
  /** Values that were replaced. */
  readonly #old = new Set<string>();
  readonly wrong: string[] = [];
  readonly environments = new Set<string>();
  rotations = 0;
  redactions = 0;
  belonging = 0;

  constructor(fleet: Fleet, service: SecretService, hunt: Hunt) {
    this.#fleet = fleet;
    this.#service = service;
    this.#hunt = hunt;
  }

  async begin(): Promise<void> {
    const tokens = ['NPM_TOKEN', 'VAULT_TOKEN', 'UNBOUND'].map((name) => `${name}=${this.#hunt.add(freshValue())}\n`);
    await this.#run(3, 'secret import teller', `${tokens.join('')}${this.#hunt.add(freshValue())}\n`);
    await this.#run(0, 'secret import teller', `${tokens.join('')}DATABASE_URL=${this.#next('variable')}\n`);
    await this.#changeOthers();
    await this.#run(0, 'up teller');
    await this.search();
  }

  async fail(): Promise<void> {
    const { binding, sources } = this.#service;
    const good = await readFile(binding, 'utf8');
    for (const stage of ['build', 'start']) {
      await writeFile(binding, good.replace(`"no ${stage}"`, `"${stage}"`));
      await this.#run(5, 'up teller --json');
    }
    await writeFile(binding, good);
    await rm(sources.vault);
    await this.#run(3, 'up teller');
    await writeFile(sources.vault, this.#now.command);
  }

  async rotate(): Promise<void> {
    await this.#changeOthers();
    await this.#run(0, 'secret rotate teller DATABASE_URL', this.#next('variable'));
    this.rotations += 1;
    await this.search();
  }

  async reboot(): Promise<void> {
    // This value is not deployed, so the program comes back with the one that it had.
    await this.#run(0, 'secret set teller DATABASE_URL', this.#hunt.add(freshValue()));
    await this.#run(0, 'secret rotate --key');
    await this.#run(0, 'hold engage teller --reason reboot');
    await this.#service.wipeRuntime();
    await this.#fleet.daemon();
    await this.#run(0, 'logs teller');
    await this.#run(0, 'hold clear teller');
    await this.#run(0, 'secret remove teller UNBOUND');
    for (const words of ['plan teller', 'inspect teller', 'secret list']) await this.#run(0, words);
  }

  /** Once the target is at rest: every answer of the API, every file of the fleet, every environment. */
  async search(): Promise<void> {
    const { client, work } = this.#fleet;
    const told = await until(this.#service.told, (answer) => answer !== null);
    for (const way of ['variable', 'command', 'slot', 'directory'] as const) {
      if (told?.[way] !== digestOf(this.#now[way])) this.wrong.push(`the ${way} is not the newest value`);
    }
    const running = await spareOf(this.#fleet);
    const history = await client.history({ limit: 1_000 });
    const transactions = new Set(JSON.stringify(history).match(/tx-[\w-]+/g));
    const answers = {
      history,
      status: await client.status(),
      plan: await client.plan('teller', null),
      logs: await client.logs('teller', { lines: 1_000 }),
      inspect: await client.inspect('teller'),
      verify: await client.verify('teller', { source: false }),
      incidents: await client.incidents({ all: true }),
      secrets: await client.secrets(),
      metrics: await client.metrics(),
      ...Object.fromEntries(await Promise.all([...transactions].map(async (id) => [id, await client.transaction(id)]))),
    };
    for (const [what, answer] of Object.entries<{ ok: boolean }>(answers)) {
      if (!answer.ok) this.wrong.push(`no answer for ${what}`);
      this.#heard(what, JSON.stringify(answer));
    }
    for (const [file, values] of this.#hunt.files(work)) {
      // A program writes straight into its log, which is scrubbed when the program ends.
      const belongs = GIVEN.test(file) || file === `logs/teller/${running}.log`;
      if (belongs && !values.some((value) => this.#old.has(value))) this.belonging += 1;
      else this.#hunt.leaks.add(file);
    }
    for (const what of this.#hunt.environments(this.#fleet)) this.environments.add(what);
  }

  #next(way: 'variable' | 'command' | 'slot' | 'directory'): string {
    this.#old.add(this.#now[way]);
    this.#now[way] = this.#hunt.add(freshValue());
    return this.#now[way];
  }

  async #changeOthers(): Promise<void> {
    await writeFile(this.#service.sources.file, this.#next('directory'), { mode: 0o600 });
    await writeFile(this.#service.sources.vault, this.#next('command'));
    await this.#run(0, 'secret set teller tls.key', this.#next('slot'));
  }

  async #run(code: Ran['code'], words: string, input = ''): Promise<void> {
    const ran = await piped(this.#fleet, input, ...words.split(' '));
    if (ran.code !== code) this.wrong.push(`idunn ${words} ended with ${ran.code}`);
    this.#heard(`idunn ${words}`, ran.out + ran.err);
  }

  #heard(what: string, text: string): void {
    this.#hunt.answer(what, text);
    this.redactions += text.split('[secret ').length - 1;
  }
}
