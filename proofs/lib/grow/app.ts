import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { TargetStatus } from '@idunn/client';
import { screenOf } from '../bare-server/laptop.ts';
import { type Claim, claim, type Figures } from '../proof.ts';
import { watchHandLines } from '../stacks/hand-lines.ts';
import { visit, type Write } from './visitors.ts';
import type { World } from './world.ts';

/** Every app answers `/` with this. */
export interface Served {
  readonly version: number;
  readonly greeting: string;
}

/** One row of the proof: the commands and the lines by hand that a step of growth takes. */
export interface Row {
  type(line: string): Promise<string>;
  /** Records the row's figures, and claims that they are within the aim. */
  end(aim: { readonly commands: number; readonly handLines: number }): void;
}

/** One of the apps in `apps/`, as its owner sees it from the clone on the laptop. */
export class App {
  readonly figures: Record<string, Figures[string]> = { refusals: 0 };
  readonly claims: Claim[] = [];
  readonly name: string;
  readonly domain: string;
  readonly world: World;
  readonly note: (text: string) => void;
  readonly #clone: string;
  /** What the newest commit answers. */
  version = 1;

  constructor(name: string, world: World, note: (text: string) => void) {
    this.name = name;
    this.domain = `${name}.example.org`;
    this.world = world;
    this.note = note;
    this.#clone = join(world.laptop.home, name);
  }

  /** The app's own files replace those of `basedOn`. */
  async create(basedOn: readonly string[] = []): Promise<void> {
    for (const name of [...basedOn, this.name])
      await cp(join(import.meta.dirname, 'apps', name), this.#clone, { recursive: true });
    await this.type('git init -q -b main && git add . && git commit -qm "The app"');
  }

  /** A command that fails counts as a refusal, and ends this app's run. */
  async type(line: string): Promise<string> {
    this.note(`$ ${line}`);
    const typed = await this.world.laptop.type(line, this.#clone);
    const [code, output] = [typed.code, screenOf(typed.output)];
    if (process.env['IDUNN_TRANSCRIPT'] && !line.includes('--json')) this.note(output);
    if (code === 0) return output;
    this.figures['refusals'] = 1;
    throw new Error(`${line} ended with ${code}:\n${output.slice(-3_000)}`);
  }

  /** It watches the files of the clone and of `server`, which must stay on. */
  row(name: string, server = this.world.web1): Row {
    const byHand = watchHandLines([server.path('/etc/idunn/**/*.toml'), `${this.#clone}/deployment/**`]);
    let commands = 0;
    return {
      type: (line) => {
        commands += 1;
        return byHand.around(() => this.type(line));
      },
      end: (aim) => {
        const handLines = byHand.count();
        this.figures[name] = { commands, handLines };
        const isWithin = commands <= aim.commands && handLines <= aim.handLines;
        this.claim(`${name} took at most ${aim.commands} commands and ${aim.handLines} lines by hand`, isWithin);
      },
    };
  }

  claim(says: string, holds: boolean): void {
    this.claims.push(claim(`${this.name}: ${says}`, holds));
    if (!holds) this.note(`false: ${says}`);
  }

  async commitNextVersion(source: string): Promise<void> {
    const file = join(this.#clone, source);
    this.version += 1;
    await writeFile(file, (await readFile(file, 'utf8')).replace(/VERSION = \d+/, `VERSION = ${this.version}`));
    await this.type(`git commit -qam "Version ${this.version}"`);
  }

  async status(service = this.name): Promise<TargetStatus> {
    const output = await this.type(`idunn status ${service} --json 2>/dev/null | cat`);
    const found = (JSON.parse(output) as { targets?: TargetStatus[] }).targets?.find(
      ({ target }) => target === service,
    );
    if (found === undefined) throw new Error(`the status has no ${service}: ${output}`);
    return found;
  }

  get<T>(path: string, domain = this.domain): Promise<T> {
    return visit<T>(this.world, domain, path);
  }

  /** Those of the writes that any of the app's stores lacks. */
  async lost(writes: readonly Write[]): Promise<readonly Write[]> {
    const before = [...writes];
    const stores = Object.values(await this.get<Record<string, string[]>>('/notes')).map((ids) => new Set(ids));
    return before.filter(({ id }) => !stores.every((store) => store.has(id)));
  }
}
