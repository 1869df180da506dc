// A clone, and a server in memory that keeps what `idunn up` stores for it.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { answered, type ChangeProjectRequest, type ChangeVariablesRequest, type ProjectInputs } from '@idunn/client';
import { fingerprintOf } from '@idunn/init';
import { MOUNT_MODES_FILE, readMountModes } from '@idunn/kernel/text';
import type { Context } from '../context.ts';
import { projectClone } from '../edge/project-clone.ts';
import type { ProjectOptions } from '../project/options.ts';
import { compareFolder } from '../project/outside/compare.ts';
import { confirmStored } from '../project/outside/memory.ts';

/** By path. `null` deletes the file. */
export type FolderFiles = Readonly<Record<string, string | null>>;

interface FolderUp {
  readonly isFirst?: boolean;
  /** The command does not see its deployment succeed. */
  readonly isUnconfirmed?: boolean;
  readonly isLinux?: boolean;
  /** Set it for a first `up` in a folder on the server itself. */
  readonly toBringData?: string;
  readonly shell?: Readonly<Record<string, string>>;
  readonly options?: ProjectOptions;
}

export class MemoryServer {
  files: string[] = [];
  profiles: string[] = [];
  keepsLfsPointers = false;
  isStaging = false;
  takesOver = false;
  writes = 0;
  /** The commit of a service that was taken down. */
  downAt: string | undefined;
  readonly variables = new Map<string, string>();
  readonly secrets = new Map<string, Buffer>();
  readonly untracked = new Map<string, { secret: string } | { variables: string[] }>();

  /** The content of a file that is stored whole. */
  stored(path: string): string | undefined {
    const file = this.untracked.get(path);
    return file && 'secret' in file ? this.secrets.get(file.secret)?.toString() : undefined;
  }

  readonly client = {
    status: async () => answered({ targets: [{ down: { revision: this.downAt } }] }),
    projectInputs: async (_target: string, { salt }: { salt: string }) => {
      const untracked = [...this.untracked].filter(([path]) => path !== MOUNT_MODES_FILE);
      return answered<ProjectInputs>({
        schema: 'idunn.project-inputs/v1',
        files: this.files,
        profiles: this.profiles,
        variables: Object.fromEntries([...this.variables].map(([name, value]) => [name, fingerprintOf(salt, value)])),
        untracked: Object.fromEntries(
          untracked.map(([path, file]) => [
            path,
            'secret' in file
              ? { ...file, fingerprint: fingerprintOf(salt, this.secrets.get(file.secret) ?? '') }
              : file,
          ]),
        ),
        modes: readMountModes(this.stored(MOUNT_MODES_FILE) ?? ''),
        takesOver: this.takesOver,
        keepsLfsPointers: this.keepsLfsPointers,
        ...(this.isStaging && { isStaging: true }),
      });
    },
    changeProject: async (_target: string, request: ChangeProjectRequest) => {
      this.files = request.files ?? this.files;
      this.profiles = request.profiles ?? this.profiles;
      this.keepsLfsPointers ||= request.keepsLfsPointers === true;
      for (const [path, file] of Object.entries(request.untracked ?? {})) this.untracked.set(path, file);
      for (const path of request.removedFiles ?? []) this.untracked.delete(path);
      return answered(++this.writes);
    },
    changeVariables: async (_target: string, { variables }: ChangeVariablesRequest) => {
      for (const { name, value } of variables) {
        if (value === null) this.variables.delete(name);
        else this.variables.set(name, value);
      }
      return answered(++this.writes);
    },
    setSecrets: async (_target: string, { secrets }: { secrets: { name: string; value: string }[] }) => {
      for (const { name, value } of secrets) this.secrets.set(name, Buffer.from(value, 'base64'));
      return answered(++this.writes);
    },
  };
}

export class ProjectFolder implements Disposable {
  readonly home = mkdtempSync(join(tmpdir(), 'idunn-outside-'));
  readonly top = join(this.home, 'shop');
  readonly server: MemoryServer;

  /** `committed` goes into Git, and Git ignores each path of `ignored`. */
  constructor(committed: FolderFiles, ignored: FolderFiles, server = new MemoryServer()) {
    this.server = server;
    this.write({
      ...committed,
      '.gitignore': Object.keys(ignored)
        .map((path) => `/${path}\n`)
        .join(''),
    });
    this.shell('git init -q && git add -A && git commit -qm one');
    this.write(ignored);
  }

  write(files: FolderFiles): void {
    for (const [path, text] of Object.entries(files)) {
      const file = join(this.top, path);
      mkdirSync(dirname(file), { recursive: true });
      if (text === null) rmSync(file);
      else writeFileSync(file, text, { mode: text.startsWith('#!') ? 0o755 : 0o644 });
    }
  }

  shell(line: string): string {
    const person = ['AUTHOR', 'COMMITTER'].flatMap((role) => [`GIT_${role}_NAME`, `GIT_${role}_EMAIL`]);
    const env = { PATH: process.env['PATH'], ...Object.fromEntries(person.map((name) => [name, 'a@example.org'])) };
    return execFileSync('sh', ['-c', line], { cwd: this.top, env, encoding: 'utf8' });
  }

  /** Runs the comparison of `idunn up shop --yes`, and returns all that it prints, with a refusal's words. */
  async up(how: FolderUp = {}) {
    let output = '';
    const environment = {
      argv: ['up', 'shop'],
      directory: this.top,
      home: this.home,
      isLinux: how.isLinux ?? true,
      root: false,
      variable: (name: string) => how.shell?.[name],
      err: { write: (text: string) => void (output += text), terminal: false },
    };
    const context = { environment, client: this.server.client, located: { directory: '/fleet' } } as unknown as Context;
    const compared = await compareFolder({
      context,
      target: 'shop',
      clone: projectClone(this.top, this.top),
      ref: this.shell('git rev-parse HEAD').trim(),
      options: how.options ?? { yes: true },
      toBringData: how.toBringData,
      ...(how.isFirst && { uploadAnswers: new Map() }),
    });
    if (compared.ok && !how.isUnconfirmed) await confirmStored(context, 'shop', this.top);
    return compared.ok ? output : `${output}refused: ${compared.refusal.reason}. ${compared.refusal.remedy}\n`;
  }

  /** The same, but gives each consent that the command asks for. Also returns what it asked. */
  async upAnyway(how: FolderUp = {}): Promise<string> {
    const output = await this.up(how);
    const accept = Array.from(output.matchAll(/--accept (\S+)/g), ([, consent = '']) => consent);
    return accept.length === 0 ? output : output + (await this.up({ ...how, options: { yes: true, accept } }));
  }

  [Symbol.dispose](): void {
    rmSync(this.home, { recursive: true });
  }
}
