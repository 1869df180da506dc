import { adviceIn, IF_IT_FAILS } from './advice.ts';
import type { ListedBackup } from './ledger.ts';
import { type FaultKind, noCounts, type Report } from './report.ts';
import type { Episode, Sequence, Step } from './sequence.ts';
import { type AppState, type CommandResult, FIRST_CODE, type Server, VARIABLE } from './server.ts';

/** How long the operator waits for an app to start, and for a whole watch with its rollback. */
const PATIENCE_MS = { start: 120_000, watch: 600_000 } as const;
/** Advice may lead to further advice, but not for ever. */
const ADVICE_LIMIT = 4;
/** A version that works gets this many rounds of visits, so that Idunn can know that it does. */
const VISITS_BETWEEN = 3;

type Words = readonly string[];
type Typed = CommandResult & { readonly words: Words };
export type Log = (line: string) => void;

class Fault extends Error {
  readonly kind: FaultKind;

  constructor(kind: FaultKind, detail: string) {
    super(detail);
    this.kind = kind;
  }
}

/** Plays a sequence up to its first fault. `log` gets the operator's terminal. */
export async function play(server: Server, { store, seed, episodes }: Sequence, log: Log): Promise<Report> {
  const operator = new Operator(server, log);
  let fault: Report['fault'] = null;
  try {
    await operator.check();
    for (const episode of episodes) await operator.play(episode);
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    fault = { kind: error.kind, detail: error.message };
  }
  return { store, seed, fault, counts: { ...operator.counts, writes: server.ledger.acknowledged } };
}

/** A person who knows nothing about Idunn, and types whatever it advises. */
class Operator {
  readonly counts = noCounts();
  readonly #server: Server;
  readonly #log: Log;
  #head = FIRST_CODE;

  constructor(server: Server, log: Log) {
    this.#server = server;
    this.#log = log;
  }

  async play(episode: Episode): Promise<void> {
    this.#log(`# ${JSON.stringify(episode)}`);
    let last: Typed | undefined;
    for (const step of episode) last = await this.#take(step);
    await this.#revertBadCommit();
    if (last !== undefined) await this.#followOutput(last);
    // Idunn need not object if a person asks for an old version that has a bug.
    const choseVersion = episode.some(({ kind }) => kind === 'rollback' || kind === 'restore');
    await this.#followIncidents(choseVersion);
    await this.check();
    if (episode.every(mustSucceed) && last?.succeeded === false) {
      throw new Fault('refused', `idunn ${last.words.join(' ')} failed`);
    }
  }

  async check(): Promise<void> {
    for (let round = 0; round < VISITS_BETWEEN; round += 1) await this.#server.nextVisits();
    const { expected } = this.#server.ledger;
    const app = await this.#askApp();
    if (app?.works !== true) throw new Fault(app?.fits === false ? 'mismatched' : 'stranded', describe(app));
    const notes = new Set(app.notes);
    const lost = expected.filter((note) => !notes.has(note));
    if (lost.length > 0) throw new Fault('lost', `${lost.length} notes are missing, from note ${lost[0]} on`);
    this.#log(`# ${describe(app)}, with ${notes.size} notes`);
  }

  async #take(step: Step): Promise<Typed> {
    const { service } = this.#server;
    switch (step.kind) {
      case 'commit': {
        const { version, migrations, bug } = this.#head;
        const added = step.migration === undefined ? [] : [{ id: version + 1, kind: step.migration }];
        this.#head = { version: version + 1, migrations: [...migrations, ...added], bug: step.bug ?? bug };
        await this.#server.commit(this.#head);
        const deployed = await this.#type(['up', service]);
        if (!deployed.succeeded) this.counts.failedDeployments += 1;
        return deployed;
      }
      case 'variable':
        return this.#type(['env', 'set', service, `${VARIABLE}=${step.isBad ? 'bad' : 'good'}${this.counts.commands}`]);
      case 'restore': {
        const backups = await this.#wholeBackups();
        const chosen = step.back === undefined ? undefined : backups[step.back % backups.length];
        const source = chosen === undefined ? ['--latest'] : ['--from', chosen.file];
        return this.#type(['restore', service, ...source, ...(step.withCode ? ['--with-code'] : [])]);
      }
      case 'up':
      case 'rollback':
      case 'restart':
      case 'backup':
        return this.#type([step.kind, service]);
    }
  }

  /** The fix is committed, but not deployed. A migration that has succeeded stays in the repository. */
  async #revertBadCommit(): Promise<void> {
    const { version, migrations, bug } = this.#head;
    const sound = migrations.filter(({ kind }) => !kind.startsWith('fail'));
    if (bug === null && sound.length === migrations.length) return;
    this.#head = { version: version + 1, migrations: sound, bug: null };
    await this.#server.commit(this.#head);
  }

  async #followOutput({ output, words, succeeded }: Typed): Promise<void> {
    const advice = await this.#read(output, words);
    if (advice.length === 0) return;
    // The advice of a refusal or a restore leads to the version that was asked for, and that may have a bug.
    const mustWork = succeeded && words[0] !== 'restore' && (await this.#askApp())?.works === true;
    await this.#follow(advice, mustWork ? 'works' : 'fits');
  }

  /** Waits until a broken app works again, or Idunn has had its say. */
  async #followIncidents(mayBeSilent: boolean): Promise<void> {
    const server = this.#server;
    if ((await this.#askApp())?.works === true) return;
    let status = await server.status();
    for (const untilMs = server.nowMs() + PATIENCE_MS.watch; server.nowMs() < untilMs; status = await server.status()) {
      if (!status.isBusy && status.watch !== 'watching' && status.watch !== 'rolling-back') break;
      await server.nextVisits();
    }
    this.#log(`# watch: ${status.watch}\n${status.incidents}`);
    const [app, advice] = [await this.#askApp(), await this.#read(status.incidents)];
    if (status.watch === 'rolled-back' && app?.works === true) this.counts.automaticRollbacks += 1;
    if (advice.length > 0) return this.#follow(advice, 'works');
    const asksForFix = status.watch === 'errors' && /deploy a fix/i.test(status.incidents);
    if (app?.works === false && (asksForFix || (mayBeSilent && app.fits))) await this.#deployFix();
  }

  /**
   * A restore without a file asks for a backup. The operator takes the newest of the commit that the text names last.
   */
  async #read(text: string, typed?: Words): Promise<readonly Words[]> {
    const unconditional = text.replaceAll(IF_IT_FAILS, '');
    const fails = unconditional !== text && (await this.#askApp())?.fits !== true;
    const advice = adviceIn(fails ? text : unconditional, typed);
    const [first] = advice;
    if (first?.[0] !== 'restore' || first.includes('--from') || first.includes('--latest')) return advice;
    const backups = await this.#wholeBackups();
    const commit = text.match(/(?<=commit )[0-9a-f]{12}/gi)?.at(-1) ?? '';
    const chosen = backups.find(({ revision }) => revision.startsWith(commit));
    return advice.with(0, [...first, ...(chosen === undefined ? ['--latest'] : ['--from', chosen.file])]);
  }

  async #wholeBackups(): Promise<readonly ListedBackup[]> {
    return (await this.#server.backups()).filter((backup) => this.#server.ledger.isWhole(backup));
  }

  async #deployFix(): Promise<void> {
    this.counts.fixes += 1;
    await this.#take({ kind: 'commit' });
    if ((await this.#askApp())?.works !== true) await this.#take({ kind: 'variable', isBad: false });
  }

  async #follow(first: readonly Words[], promised: 'works' | 'fits'): Promise<void> {
    const wrong = (result: string): Fault =>
      new Fault('wrongAdvice', `after the advice ${first.map((words) => words.join(' ')).join(', ')}: ${result}`);
    for (let [advice, round] = [first, 0]; advice.length > 0; round += 1) {
      if (round === ADVICE_LIMIT) throw wrong('the advice does not end');
      this.counts.adviceFollowed += 1;
      let next: readonly Words[] = [];
      for (const words of advice) {
        const { succeeded, output } = await this.#type(words);
        if (!succeeded) throw wrong(`${words[0]} failed`);
        next = await this.#read(output, words);
      }
      advice = next;
    }
    const app = await this.#askApp();
    if (app?.[promised] !== true) throw wrong(describe(app));
  }

  async #type(words: Words): Promise<Typed> {
    this.counts.commands += 1;
    this.#log(`$ idunn ${words.join(' ')}`);
    const server = this.#server;
    const result = await (words[0] === 'restore'
      ? server.withoutVisitors(() => this.#restore(words))
      : server.run(words));
    this.#log(result.output);
    return { ...result, words };
  }

  /** Visitors stay away meanwhile, because nobody could tell on which side of the restore their notes were written. */
  async #restore(words: Words): Promise<CommandResult> {
    const server = this.#server;
    const backup = (await server.backups()).find(({ file, kind }) =>
      words.includes('--latest') ? kind !== 'replaced' : words.includes(file),
    );
    const fromMs = server.nowMs();
    const result = await server.run(words);
    if (result.succeeded && backup !== undefined) {
      this.counts.restores += 1;
      server.ledger.restore(backup, { fromMs, toMs: server.nowMs() });
    }
    return result;
  }

  /** Waits for an app that is starting. */
  async #askApp(): Promise<AppState | null> {
    const server = this.#server;
    for (const untilMs = server.nowMs() + PATIENCE_MS.start; server.nowMs() < untilMs; await server.nextVisits()) {
      const app = await server.askApp();
      if (app !== null) return app;
    }
    return null;
  }
}

function mustSucceed(step: Step): boolean {
  if (step.kind === 'commit') return step.bug === undefined && step.migration?.startsWith('fail') !== true;
  return step.kind === 'variable' ? !step.isBad : step.kind === 'backup' || step.kind === 'restart';
}

function describe(app: AppState | null): string {
  if (app === null) return 'the app does not answer';
  if (!app.fits) return `version ${app.version} does not fit its data`;
  return `version ${app.version} ${app.works ? 'works' : 'fails'}`;
}
