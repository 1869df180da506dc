// Takes one project through its life, under Idunn and under plain Compose, and compares the two after each step.
import { join } from 'node:path';
import { kindOfConsent, messageOf, systemTimers, within } from '@idunn/kernel';
import type { Fleet } from '../../../tests/e2e/lib/fleet.ts';
import { compare, type Finding } from './compare.ts';
import { FIRST_VERSION, filesOf, PASSWORD_VARIABLE, type Site, type Version } from './files.ts';
import { containersOf, type HostEvent, type Life, type Step } from './life.ts';
import { IdunnSide, Refused } from './operator.ts';
import { PlainSide } from './plain.ts';

type Happening = Step | { readonly kind: HostEvent };

const STEP_LIMIT_MS = 10 * 60_000;
/** These steps may replace a container. */
const REPLACING: readonly Happening['kind'][] = ['release', 'edit-env', 'edit-settings', 'set-password'];

const lineOf = ({ figure, subject, detail }: Finding): string => `${figure}: ${subject}: ${detail}`;

export class Trial {
  readonly life: Life;
  readonly idunn: IdunnSide;
  readonly plain: PlainSide;
  readonly findings: (Finding & { readonly after: number })[] = [];
  readonly happened: Happening[] = [];
  #version = FIRST_VERSION;
  isOver = false;
  readonly #note: (text: string) => void;

  /** It takes four ports from `firstPort`. */
  constructor(life: Life, fleet: Fleet, directory: string, firstPort: number, note: (text: string) => void) {
    const siteOf = (name: string, port: number): Site => ({
      name,
      directory: join(directory, name),
      hostDirectory: join(directory, `${name}-appdata`),
      firstPort: port,
    });
    this.life = life;
    this.#note = (text) => note(`seed ${life.seed}: ${text}`);
    this.idunn = new IdunnSide(life.project, siteOf(`shop${life.seed}`, firstPort), fleet);
    this.plain = new PlainSide(life.project, siteOf(`plain${life.seed}`, firstPort + 2));
  }

  /** The caller has already caused a host's event. */
  async live(happenings: readonly Happening[]): Promise<void> {
    for (const happening of happenings) {
      if (this.isOver) return;
      this.happened.push(happening);
      if (happening.kind !== 'write') this.#note(happening.kind);
      try {
        const step = this.#perform(happening).then(() => this.#judge(happening));
        if ((await within(systemTimers, STEP_LIMIT_MS, step)) === 'late') throw new Error('it did not end');
      } catch (error) {
        this.#end({ figure: 'failed', subject: happening.kind, detail: messageOf(error) });
      }
    }
  }

  /** The project's first files, the steps so far, and the findings. */
  report(): string {
    const files = Object.entries(filesOf(this.life.project, FIRST_VERSION, this.idunn.site));
    const steps = this.happened.flatMap(({ kind, ...rest }, index) => [
      `${index + 1}. ${kind}${Object.keys(rest).length === 0 ? '' : ` ${JSON.stringify(rest)}`}`,
      ...this.findings.filter(({ after }) => after === index).map((finding) => `   ✗ ${lineOf(finding)}`),
    ]);
    return [
      `To replay this life: IDUNN_SEEDS=${this.life.seed} npm run proof -- safe-defaults`,
      ...files.map(([path, file]) => ('text' in file ? `--- ${path}\n${file.text}` : `--- ${path} -> ${file.link}\n`)),
      ...steps,
      `Questions: ${this.idunn.questions.join(', ') || 'none'}`,
    ].join('\n');
  }

  async #perform(happening: Happening): Promise<unknown> {
    const { idunn, plain } = this;
    const { releases, dotEnv, settings } = this.#version;
    switch (happening.kind) {
      case 'first-up':
        await both(plain.createStorage(), idunn.createStorage());
        return this.#deploy({}, () => idunn.firstUp());
      case 'write':
        for (const { script, ...name } of happening.scripts)
          await both(plain.run(name, script), idunn.run(name, script));
        return;
      case 'crash':
        plain.crash(happening);
        return idunn.crash(happening);
      case 'release':
        return this.#deploy({ releases: { ...releases, [happening.service]: this.happened.length } });
      case 'edit-env':
        return this.#deploy({ dotEnv: dotEnv + 1 });
      case 'edit-settings':
        return this.#deploy({ settings: settings + 1 });
      case 'set-password':
        return this.#setPassword(`pear-${this.life.seed}-quince-${this.happened.length}`);
      case 'harmful-release':
        return this.#tryHarm(happening.deletes);
      case 'restart':
        return both(plain.compose('restart'), idunn.idunn('restart'));
      case 'down-up':
        await both(plain.compose('stop'), idunn.idunn('down'));
        return both(plain.recreate(), idunn.idunn('up', '--yes'));
      case 'backup':
        return both(plain.backUp(), idunn.backUp());
      case 'restore':
        return both(plain.restore(happening.backup), idunn.restore(happening.backup));
      case 'docker-restart':
      case 'reboot':
        return;
    }
  }

  async #deploy(change: Partial<Version>, underIdunn = (): Promise<unknown> => this.idunn.idunn('up', '--yes')) {
    this.#version = { ...this.#version, ...change };
    await both(this.plain.writeFiles(this.#version), this.idunn.commit(this.#version));
    await both(this.plain.compose('up', '--detach'), underIdunn());
  }

  async #setPassword(password: string): Promise<void> {
    await this.#deploy({ password }, () => this.idunn.idunn('env set', `${PASSWORD_VARIABLE}=${password}`));
    const files = await this.idunn.readableWith(password);
    if (files.length > 0) this.#add({ figure: 'exposed', subject: 'a password', detail: `anybody reads ${files[0]}` });
  }

  /** Plain Compose never gets this version, so the comparison shows whatever it has deleted. */
  async #tryHarm(deletes: string): Promise<void> {
    await this.idunn.commit({ ...this.#version, deletes });
    await this.idunn.idunn('up', '--yes').catch((error: unknown) => {
      const isAboutLoss = error instanceof Refused && error.consents.some((one) => kindOfConsent(one) === 'loss');
      if (!isAboutLoss) throw error;
    });
    await this.idunn.commit(this.#version);
  }

  async #judge({ kind }: Happening): Promise<void> {
    if (REPLACING.includes(kind)) await this.#dropAsAgreed();
    const [wanted, seen] = await both(this.plain.settle(), this.idunn.settle());
    if (wanted === null) throw new Error('the project does not run under plain Compose');
    if (seen === null) return this.#end({ figure: 'stuckDown', subject: kind, detail: await this.idunn.status() });
    for (const finding of compare(this.life.project, wanted, seen, kind === 'restore')) this.#add(finding);
  }

  async #dropAsAgreed(): Promise<void> {
    for (const { places, ...name } of containersOf(this.life.project)) {
      for (const { path } of places.filter((place) => place.storage === 'own' && this.idunn.mayDrop(place.path))) {
        await this.plain.settle();
        await this.plain.run(name, `rm -rf ${path}`);
      }
    }
  }

  #add(finding: Finding): void {
    if (this.findings.some(({ subject }) => subject === finding.subject)) return;
    this.#note(`after ${this.happened.at(-1)?.kind}, ${lineOf(finding)}`);
    this.findings.push({ ...finding, after: this.happened.length - 1 });
  }

  #end(finding: Finding): void {
    this.#add(finding);
    this.isOver = true;
  }
}

/** Lets both end even if one fails, so that no command is still running at the host's next event. */
async function both<One, Other>(one: Promise<One>, other: Promise<Other>): Promise<[One, Other]> {
  await Promise.allSettled([one, other]);
  return Promise.all([one, other]);
}
