import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { removeTree } from '@idunn/kernel/ownership';
import { removeTrialCopy } from '@idunn/stores';
import { namesIn } from '@idunn/system/files';
import { isSegment } from '../../activations/activation-directory.ts';
import { type ProcessFiles, processFiles } from '../../process/process-files.ts';

const PREFIX = 'rehearsal-';

/** Everything that one rehearsal makes on disk. */
export interface RehearsalPaths {
  /** The id in its processes' environment. It also names its directory and activation directory. */
  readonly id: string;
  readonly directory: string;
  /** The directory for its copy of the state. */
  readonly copies: string;
  readonly log: string;
  readonly files: ProcessFiles;
  /** The manager's contract, written before the rehearsal's container or unit is created. */
  readonly contract: string;
  /**
   * The file that names the control group of a rehearsal without a manager. It is written before the group is created.
   */
  readonly group: string;
}

/** The directories of rehearsals. Each is created first and removed last, so that leftovers can always be found. */
export class RehearsalDirectories {
  readonly #directory: string;
  readonly #runtime: string;
  readonly #copies: string;

  constructor(directory: string, runtime: string, copies: string = directory) {
    this.#copies = copies;
    this.#directory = directory;
    this.#runtime = runtime;
  }

  of(name: string): RehearsalPaths {
    const id = `${PREFIX}${name}`;
    const directory = join(this.#directory, id);
    const files = processFiles(this.#runtime, id);
    return {
      id,
      directory,
      copies: join(this.#copies, id),
      log: join(directory, 'program.log'),
      files,
      group: join(directory, 'group'),
      contract: join(directory, 'contract.json'),
    };
  }

  async begin({ directory }: RehearsalPaths): Promise<void> {
    await mkdir(directory, { recursive: true, mode: 0o700 });
  }

  /** Lists the rehearsals that have not been cleaned up. */
  async all(): Promise<readonly RehearsalPaths[]> {
    const names = await namesIn(this.#directory);
    return names
      .filter((name) => name.startsWith(PREFIX) && isSegment(name))
      .map((name) => this.of(name.slice(PREFIX.length)));
  }
}

/** Removes a rehearsal's files. Call it only when none of its processes is left. */
export async function removePlace({ directory, copies, files }: RehearsalPaths): Promise<void> {
  await removeTrialCopy(copies);
  for (const path of [files.directory, files.own, copies, directory]) await removeTree(path);
}
