import type { Exit, StopAnswer } from '@idunn/authority';
import type { ManagerContract } from '@idunn/config';
import { absent, type Evidence, type Outcome, ok } from '@idunn/kernel';
import type { ProcessIdentity } from '@idunn/readiness';
import { makeDirectory, placePrivate } from '@idunn/system/files';
import type { JoinStart } from '../../supervisor/joining.ts';
import type { FoundProcess } from '../find.ts';
import { joinedDirectory, joinedFiles, joinedNames } from '../join/joined-files.ts';
import { offerOutputFor } from '../output.ts';
import { processFiles } from '../process-files.ts';
import { type ProcessContext, ticketFor } from '../start.ts';
import { readTicket, type Ticket } from '../ticket.ts';
import { prepareLaunch } from './launch.ts';
import type { Managed, ManagedProcesses } from './processes.ts';

const GONE: StopAnswer = { kind: 'gone', proof: 'tree-empty', forced: false };

/** The joined processes of activations under a manager. Each has its own name and control group there. */
export class ManagedJoins {
  readonly #processes: ManagedProcesses;
  readonly #context: ProcessContext;

  constructor(processes: ManagedProcesses, context: ProcessContext) {
    this.#processes = processes;
    this.#context = context;
  }

  /**
   * Starts a joined process. `mayBegin` is called once the ticket is on disk. A quick job may end before it can be
   * identified, and then its exit is returned instead of an identity.
   */
  async start(
    request: JoinStart,
    { activation, manager: contract, runs }: Ticket & { readonly manager: ManagerContract },
    mayBegin: () => Outcome<unknown>,
  ): Promise<Outcome<{ readonly identity: ProcessIdentity } | { readonly exit: Exit }>> {
    const { options, machine } = this.#context;
    const [name, files] = [`${activation}.${request.name}`, this.#files(activation, request.name)];
    const manager = await this.#processes.names.manager(contract.driver);
    if (!manager.ok) return manager;
    await makeDirectory(joinedDirectory(files));

    const { attached } = request;
    const order = { role: 'task', request, files, runs: runs ?? null, ...(attached && { attached }) } as const;
    const launch = await prepareLaunch(manager.value, order, this.#context);
    if (!launch.ok) return launch;
    using prepared = launch.value;
    const { words, marks, start } = prepared;
    const ticket = { ...ticketFor(request, words, machine.from, null, null, null), ...marks, manager: contract };

    const started = await this.#processes.start(
      { name, files, ticket, contract },
      { ...start, name, contract },
      async () => {
        await placePrivate(files.ticket, `${JSON.stringify(ticket)}\n`);
        const begun = mayBegin();
        return begun.ok && attached === undefined ? offerOutputFor(manager.value, files, request, options) : begun;
      },
    );
    if (started.ok) return ok({ identity: started.value });
    const exit = this.#processes.names.exit(name);
    return exit === null ? started : ok({ exit });
  }

  async find(activation: string, name: string): Promise<Evidence<FoundProcess>> {
    const managed = this.#managed(activation, name);
    return managed === null ? absent : this.#processes.find(managed);
  }

  /** Returns the first joined process of an activation that is not proven gone. */
  async findAny(activation: string): Promise<Evidence<FoundProcess>> {
    for (const name of await joinedNames(processFiles(this.#context.options.roots.runtime, activation))) {
      const found = await this.find(activation, name);
      if (found.kind !== 'absent') return found;
    }
    return absent;
  }

  /** Stops the named joined process, or all of the activation's joined processes if `name` is empty. */
  async stop(activation: string, name: string, graceMs: number): Promise<StopAnswer> {
    const names =
      name === '' ? await joinedNames(processFiles(this.#context.options.roots.runtime, activation)) : [name];
    const answers = await Promise.all(
      names.map(async (joinedName): Promise<StopAnswer> => {
        const found = await this.find(activation, joinedName);
        if (found.kind === 'unknown') return found;
        const identity = found.kind === 'seen' ? found.value.identity : null;
        // Read the exit before removal: the job history needs it, and the manager forgets it with the name.
        return this.#processes.stop(`${activation}.${joinedName}`, identity, graceMs, () =>
          this.exit(activation, joinedName),
        );
      }),
    );
    return answers.find(({ kind }) => kind === 'unknown') ?? answers[0] ?? GONE;
  }

  async exit(activation: string, name: string): Promise<Exit | null> {
    const managed = this.#managed(activation, name);
    return managed === null ? null : this.#processes.exit(managed.name, managed.contract);
  }

  /**
   * Describes a joined process from its ticket. If that ticket is damaged, the activation's ticket stands in, because
   * the manager and the process record still give the status.
   */
  #managed(activation: string, name: string): Managed | null {
    const files = this.#files(activation, name);
    const joinedTicket = readTicket(files);
    const ticket =
      joinedTicket === 'damaged'
        ? readTicket(processFiles(this.#context.options.roots.runtime, activation))
        : joinedTicket;
    if (ticket === null || ticket === 'damaged' || ticket.manager === undefined) return null;
    return { name: `${activation}.${name}`, files, ticket, contract: ticket.manager };
  }

  #files(activation: string, name: string) {
    return joinedFiles(processFiles(this.#context.options.roots.runtime, activation), name);
  }
}
