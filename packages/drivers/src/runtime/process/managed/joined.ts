import type { Exit, StopAnswer } from '@idunn/authority';
import { absent, type Evidence, type Outcome, ok } from '@idunn/kernel';
import type { ProcessIdentity } from '@idunn/readiness';
import type { ManagerContract } from '@idunn/release';
import type { LaunchWords } from '../../activations/launch-words.ts';
import type { JoinStart } from '../../supervisor/joining.ts';
import type { FoundProcess } from '../find.ts';
import { joinedFiles, joinedNames } from '../join/joined-files.ts';
import type { ProcessDriverOptions } from '../options.ts';
import { offerOutputFor } from '../output.ts';
import { processFiles } from '../process-files.ts';
import { readTicket, type Ticket } from '../ticket.ts';
import { bindsFor } from '../writable/binds.ts';
import { pathsOf } from './paths.ts';
import type { Managed, ManagedProcesses } from './processes.ts';

const GONE: StopAnswer = { kind: 'gone', proof: 'tree-empty', forced: false };

/** The further processes of managed activations. Each has a name and a group of its own at the manager. */
export class ManagedJoins {
  readonly #processes: ManagedProcesses;
  readonly #options: ProcessDriverOptions;

  constructor(processes: ManagedProcesses, options: ProcessDriverOptions) {
    this.#processes = processes;
    this.#options = options;
  }

  /** `begin` places the ticket. A quick job may be over before it can be identified: then its exit is the answer. */
  async start(
    request: JoinStart,
    words: LaunchWords,
    ticket: Ticket & { readonly manager: ManagerContract },
    runs: Ticket['runs'],
    begin: () => Promise<Outcome<unknown>>,
  ): Promise<Outcome<{ readonly identity: ProcessIdentity } | { readonly exit: Exit }>> {
    const { activation, manager: contract } = ticket;
    const [name, files] = [`${activation}.${request.name}`, this.#files(activation, request.name)];
    const paths = pathsOf(request, words, null, files, this.#options);
    const manager = await this.#processes.names.manager(contract.driver);
    if (!manager.ok) return manager;
    const binds = await bindsFor(request, runs ?? null, this.#options);
    if (!binds.ok) return binds;
    const start = { name, contract, request, words, runs: runs ?? null, paths, ...binds.value };
    const started = await this.#processes.start({ name, files, ticket, contract }, start, async () => {
      const begun = await begin();
      return begun.ok ? offerOutputFor(manager.value, files, request, this.#options) : begun;
    });
    if (started.ok) return ok({ identity: started.value });
    const exit = this.#processes.names.exit(name);
    return exit === null ? started : ok({ exit });
  }

  async find(activation: string, name: string): Promise<Evidence<FoundProcess>> {
    const one = this.#managed(activation, name);
    return one === null ? absent : this.#processes.find(one);
  }

  /** The first of an activation's further processes that is not proven gone. */
  async findAny(activation: string): Promise<Evidence<FoundProcess>> {
    for (const name of await joinedNames(processFiles(this.#options.roots.runtime, activation))) {
      const found = await this.find(activation, name);
      if (found.kind !== 'absent') return found;
    }
    return absent;
  }

  /** An empty name means all of them. */
  async stop(activation: string, name: string, graceMs: number): Promise<StopAnswer> {
    const names = name === '' ? await joinedNames(processFiles(this.#options.roots.runtime, activation)) : [name];
    const answers = await Promise.all(
      names.map(async (each): Promise<StopAnswer> => {
        const found = await this.find(activation, each);
        if (found.kind === 'unknown') return found;
        const identity = found.kind === 'seen' ? found.value.identity : null;
        // The history of a job tells how it ended, and the manager forgets that with the name.
        return this.#processes.stop(`${activation}.${each}`, identity, graceMs, () => this.exit(activation, each));
      }),
    );
    return answers.find(({ kind }) => kind === 'unknown') ?? answers[0] ?? GONE;
  }

  async exit(activation: string, name: string): Promise<Exit | null> {
    const one = this.#managed(activation, name);
    return one === null ? null : this.#processes.exit(one.name, one.contract);
  }

  /** The activation's ticket stands in for one that cannot be read: the manager and the record still tell. */
  #managed(activation: string, name: string): Managed | null {
    const files = this.#files(activation, name);
    const own = readTicket(files);
    const ticket = own === 'damaged' ? readTicket(processFiles(this.#options.roots.runtime, activation)) : own;
    if (ticket === null || ticket === 'damaged' || ticket.manager === undefined) return null;
    return { name: `${activation}.${name}`, files, ticket, contract: ticket.manager };
  }

  #files(activation: string, name: string) {
    return joinedFiles(processFiles(this.#options.roots.runtime, activation), name);
  }
}
