// The project under Idunn, with default settings and a careful operator.
import { execFile } from 'node:child_process';
import { kindOfConsent, parseJsonOrNull, questionsOf } from '@idunn/kernel';
import { git } from '../../../scripts/lib/ghostlight-source.mjs';
import { engineNameOf } from '../../../tests/e2e/lib/compose-agent.ts';
import { projectAt } from '../../../tests/e2e/lib/compose-project.ts';
import type { Fleet } from '../../../tests/e2e/lib/fleet.ts';
import type { View } from './compare.ts';
import { OVERRIDE_FILE, portOf, type Site, type Version } from './files.ts';
import type { Project } from './project.ts';
import { Side } from './side.ts';

interface JsonOutput {
  readonly file?: string;
  readonly refusal?: { readonly detail?: unknown } | null;
}

/** One command may learn of further dangers after the first answers. */
const ROUNDS_LIMIT = 4;
const OTHER_USER = '4242';

/** A command that ended without doing what the operator meant. */
export class Refused extends Error {
  readonly consents: readonly string[];

  constructor(message: string, consents: readonly string[]) {
    super(message);
    this.consents = consents;
  }
}

/**
 * The flags with which the operator answers, or `null` for no. Everything here is small and local, so the operator
 * waives no backup and no rehearsal: an Idunn that asked for that in place of doing its work would otherwise pass.
 */
function answerTo(consent: string): readonly string[] | null {
  if (consent === `ignore:${OVERRIDE_FILE}`) return ['--store', OVERRIDE_FILE];
  const kind = kindOfConsent(consent);
  return kind === 'overwrite' || kind === 'drop' ? ['--accept', consent] : null;
}

export class IdunnSide extends Side {
  /** The consent that each question asked for. */
  readonly questions: string[] = [];
  readonly #fleet: Fleet;
  readonly #backups: string[] = [];

  constructor(project: Project, site: Site, fleet: Fleet) {
    super(project, site, `idunn_${engineNameOf(fleet)}_${site.name}`);
    this.#fleet = fleet;
  }

  /** Runs `idunn COMMAND SERVICE WORDS`, and repeats it with the answers to its questions. */
  async idunn(command: string, ...words: readonly string[]): Promise<JsonOutput> {
    const { name, directory } = this.site;
    const line = [...command.split(' '), name, ...words, '--json'];
    for (let round = 1; ; round++) {
      const { code, out, err } = await projectAt(this.#fleet, name, directory).idunn(...line);
      const lastLine = out.trimEnd().split('\n').at(-1) ?? '';
      const output: JsonOutput = Object(parseJsonOrNull(lastLine));
      if (code === 0) return output;
      const consents = questionsOf(output.refusal).map(({ consent }) => consent);
      this.questions.push(...consents);
      const answers = consents.map(answerTo);
      if (answers.length === 0 || answers.includes(null) || round === ROUNDS_LIMIT)
        throw new Refused(`idunn ${line.join(' ')} exited with ${code}: ${err}${lastLine}`, consents);
      line.push(...answers.flatMap((flags) => flags ?? []));
    }
  }

  override async createStorage(): Promise<void> {
    await super.createStorage();
    git(this.#fleet.work, 'init', '--quiet', '--initial-branch=main', this.site.directory);
  }

  async commit(version: Version): Promise<void> {
    const { directory } = this.site;
    await this.writeFiles({ ...version, password: null });
    git(directory, 'add', '--all');
    if (git(directory, 'status', '--porcelain') !== '') git(directory, 'commit', '--quiet', '--message', 'A change');
  }

  /** Grants what the file asks of the machine, and sets nothing else. */
  async firstUp(): Promise<void> {
    const [, ...others] = this.project.services;
    const grants = [
      ...this.hostPaths.map((path) => `host-path:${path}`),
      ...this.externalVolumes.map((name) => `external-volume:${name}`),
      ...others.flatMap((service) => (service.address ? `port:${service.address}:${portOf(this.site, service)}` : [])),
    ];
    // Idunn would offer to take over the copy that plain Compose runs.
    const flags = ['--take-over', 'none', ...grants.flatMap((grant) => ['--grant', grant])];
    await this.idunn('up', '--yes', '--allow-root', ...flags);
  }

  async backUp(): Promise<void> {
    this.#backups.push(String((await this.idunn('backup')).file));
  }

  async restore(backup: number): Promise<void> {
    await this.idunn('restore', '--from', this.#backups[backup] ?? '');
  }

  /** Whether the operator has agreed that a replaced container loses its own files at this path. */
  mayDrop(path: string): boolean {
    return this.questions.some((consent) => kindOfConsent(consent) === 'drop' && consent.includes(path));
  }

  /** The fleet's files in which another user of the machine can read this text. */
  readableWith(text: string): Promise<readonly string[]> {
    const asOther = ['--reuid', OTHER_USER, '--regid', OTHER_USER, '--clear-groups'];
    return new Promise((resolve, reject) => {
      execFile('setpriv', [...asOther, 'grep', '-rlsF', text, this.#fleet.work], (error, output, complaint) => {
        if (complaint === '') resolve(output.split('\n').filter(Boolean));
        else reject(error);
      });
    });
  }

  override settle(): Promise<View | null> {
    return super.settle(async () => {
      const status = await this.#fleet.client.status(this.site.name);
      return status.ok && status.value.targets[0]?.transaction === null;
    });
  }

  async status(): Promise<string> {
    const { out, err } = await this.#fleet.idunn('status', this.site.name);
    return out + err;
  }
}
