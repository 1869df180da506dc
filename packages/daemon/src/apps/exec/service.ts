import type { EngineApi, Requester } from '@idunn/authority';
import type { ExecInput, ExecRequest } from '@idunn/client';
import type { ExecCause, Host, LocalHost, RunningExec } from '@idunn/host';
import { type Ids, messageOf, type Outcome, ok, type Refusal, refusal, refused, SERVERS } from '@idunn/kernel';
import { OBSERVER_TARGET } from '../../core/context.ts';
import type { Dossier } from '../../deploy/verify/dossier.ts';
import { asRefused } from '../../hosts/machines/refusals.ts';
import { chooseProcess, requestedClients } from './choose-process.ts';
import type { ExecRegistry } from './registry.ts';
import { whyNoTerminal } from './terminal-reach.ts';

/** The limit on concurrent commands. Each costs a Node process that supervises it. */
export const EXEC_LIMIT = 16;

export interface ExecSession extends Omit<RunningExec, 'ended'> {
  readonly run: string;
  readonly activation: string;
  /** Resolves when the command's end is recorded; `refusal` says why Idunn ended it. */
  readonly ended: Promise<{ readonly exitCode: number | null; readonly refusal: Refusal | null }>;
}

/** Returns false if the command takes no more input. */
export async function sendInput(session: ExecSession, input: ExecInput): Promise<boolean> {
  if (input.kind === 'stdin') return session.write(Buffer.from(input.data, 'base64'));
  if (input.kind === 'end') session.endInput();
  else if (input.kind === 'resize') session.resize(input);
  else session.signal(input.signal);
  return true;
}

/** `onPage` is set for the page's terminal. */
type StartRequest = ExecRequest & { readonly onPage?: true };

export interface ExecService {
  start(request: StartRequest, by: Requester): Promise<Outcome<ExecSession>>;
  /** Ends and records the commands that an earlier daemon left. Call it before the first `start`. */
  recover(): Promise<void>;
}

export interface ExecDeps {
  readonly registry: ExecRegistry;
  readonly ids: Ids;
  readonly hosts: {
    on(machine: string): Pick<Host, 'exec'> & { readonly upkeep: Pick<Host['upkeep'], 'redact'> };
    readonly local: Pick<LocalHost, 'clearExec'>;
  };
  readonly engine: Pick<EngineApi, 'target'>;
  readonly admitted: (target: string) => Promise<Dossier | null>;
  readonly keepAwake?: (target: string) => Promise<Outcome<Disposable>>;
  readonly whyNot?: (plan: Dossier['plan']) => Promise<Refusal | null>;
  /** Whether a service outside a container runs as root. If this is omitted, the service is assumed to run as root. */
  readonly runsAsRoot?: (plan: Dossier['plan'], activation: string) => Promise<boolean>;
  /** If omitted, no build is revoked. */
  readonly permit?: EngineApi['releases']['permit'];
  readonly onFault: (fault: unknown) => void;
}

/** `idunn exec`: runs commands beside the admitted process, and records each. */
export function createExecService(deps: ExecDeps): ExecService {
  const { registry, ids, hosts, engine, admitted, permit, onFault } = deps;
  let running = 0;

  async function begin(request: StartRequest, by: Requester): Promise<Outcome<ExecSession>> {
    const { target, command, withLease, terminal, onPage } = request;
    if (target === OBSERVER_TARGET) {
      const remedy = 'Run idunn status observer, or idunn logs observer.';
      return refused(refusal('exec-not-serving', 'The observer is a part of Idunn and takes no command.', { remedy }));
    }
    const dossier = await admitted(target);
    if (dossier === null || dossier.body === null) {
      return refused(refusal('exec-not-serving', `${target} has no live release.`));
    }
    const barred = (await deps.whyNot?.(dossier.plan)) ?? null;
    if (barred !== null) return refused(barred);
    const away = withLease && dossier.plan.region !== undefined ? (await engine.target(target))?.away : undefined;
    if (away !== undefined) return refused(away);

    const { document, release } = dossier.body;
    const { activation } = document;
    const runsAsRoot = async (): Promise<boolean> => (await deps.runsAsRoot?.(dossier.plan, activation)) ?? true;
    const terminalRefusal = onPage ? await whyNoTerminal(dossier.plan, request.container, runsAsRoot) : null;
    if (terminalRefusal !== null) return refused(terminalRefusal);

    const { launch, state, machine } = dossier.plan;
    const chosen = chooseProcess(dossier.plan, request);
    if (!chosen.ok) return chosen;
    const { container, client } = chosen.value;
    const containerField = container === undefined ? {} : { container };
    const [kind] = requestedClients(request);

    const { exec, upkeep } = hosts.on(machine);
    if (exec === undefined) return refused(refusal('agent-too-old', `The agent of ${machine} cannot run commands.`));
    const run = ids.fresh('exec');
    const redact = (text: string): Promise<string> => upkeep.redact(target, activation, text);
    const server = kind && SERVERS[kind];
    const line = server ? [request.dump ? server.dumpProgram : server.client, ...command] : command;
    // Redact all arguments as one text, so that the secrets are read once. No argument contains a zero byte.
    const redactedWords = line.length === 0 ? [] : (await redact(line.join('\0'))).split('\0');
    const redactedRequester = by.reason === undefined ? by : { ...by, reason: await redact(by.reason) };

    const permitted = permit?.(dossier.body.build);
    if (permitted?.ok === false) return permitted;
    const requires = permitted === undefined ? [] : [permitted.value];
    const recorded = { command: redactedWords, withLease, ...containerField, ...(onPage && { onPage }) };
    await registry.begin({ run, subject: target, activation }, redactedRequester, recorded, requires);

    const hostRequest = {
      run,
      target,
      activation: document,
      release,
      launch,
      state,
      command,
      withLease,
      terminal,
      ...containerField,
    };
    // To the host, `psql` means the client of whichever server the state has.
    const databaseFields = client ? { command: client } : kind && { psql: true as const };
    const started = await exec.start({ ...hostRequest, ...databaseFields }).catch((fault: unknown) => {
      onFault(fault);
      return refused(refusal('exec-not-started', messageOf(fault)));
    });
    if (!started.ok) {
      await registry.end(run, { outcome: 'refused', refusal: started.refusal.code });
      return started;
    }

    // Look up the cause at once, because the transaction that stops the command may finish first.
    const endRefusal = started.value.ending.then((cause) => explain(target, cause));
    const ended = started.value.ended.then(async ({ exitCode, cause }) => {
      await registry.end(run, { outcome: cause ?? 'exited', exitCode }).catch(onFault);
      return { exitCode, refusal: cause === null ? null : await endRefusal };
    });
    return ok({ ...started.value, run, activation, ended });
  }

  async function explain(target: string, cause: ExecCause): Promise<Refusal> {
    const mayBeByTransaction = cause === 'fenced' || cause === 'service-stopped' || cause === 'service-died';
    const tx = mayBeByTransaction ? ((await engine.target(target).catch(() => null))?.transaction ?? null) : null;
    const by = tx === null || tx.kind === 'continuity' ? '' : ` (${tx.kind} by ${tx.actor}, ${tx.id})`;
    return refusal('exec-ended', `Idunn ended the command: ${causeTexts(target)[cause]}${by}.`, { detail: { cause } });
  }

  return {
    async start(request, by) {
      if (running >= EXEC_LIMIT) return refused(refusal('exec-busy', `${EXEC_LIMIT} commands run already.`));
      const resources = new DisposableStack();
      resources.defer(() => void (running -= 1));
      const releaseResources = (): void => resources.dispose();
      running += 1;
      let started: Outcome<ExecSession> | null = null;
      try {
        const awake = await deps.keepAwake?.(request.target);
        if (awake?.ok === false) return awake;
        resources.use(awake?.value);
        started = await begin(request, by).catch(asRefused);
        return started;
      } finally {
        if (started?.ok === true) void started.value.ended.then(releaseResources, releaseResources);
        else releaseResources();
      }
    },
    async recover() {
      for (const { run, activation } of await registry.open()) {
        const cleared = hosts.local.clearExec(run, activation);
        await cleared.then(() => registry.end(run, { outcome: 'daemon-died', exitCode: null })).catch(onFault);
      }
    },
  };
}

const causeTexts = (target: string): Readonly<Record<ExecCause, string>> => ({
  fenced: `the process of ${target} that it had joined was fenced`,
  'service-stopped': `the process of ${target} that it ran beside was stopped`,
  'service-died': `the process of ${target} that it ran beside has exited`,
  'caller-gone': 'its caller is gone',
  'daemon-stopped': 'the daemon is stopping',
  'connection-lost': `the connection to the machine of ${target} was lost`,
});
