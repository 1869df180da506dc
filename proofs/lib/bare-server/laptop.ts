import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { layOutPackage, type Server } from '../../../tests/e2e/lib/server.ts';

export interface Typed {
  readonly code: number | null;
  readonly output: string;
}

/** What a user replies at a terminal. `questions` has the flag `g`. */
export interface Replies {
  readonly questions: RegExp;
  to(question: string): string;
}

export interface Laptop {
  readonly home: string;
  /** Its package of Idunn. */
  readonly idunn: string;
  /** The variables of its shell. */
  readonly variables: Readonly<Record<string, string>>;
  readonly publicKey: string;
  /** Teaches ssh a server's name, address and host key. */
  know(name: string, address: string, server: Server): Promise<void>;
  /** Types a line at a terminal, and replies to its questions. */
  type(line: string, directory: string): Promise<Typed>;
}

/** A home directory with Idunn, an ssh key and a name for Git. */
export async function makeLaptop(home: string, replies: Replies): Promise<Laptop> {
  const [key, config, idunn] = [join(home, 'key'), join(home, 'ssh_config'), join(home, 'idunn')];
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', key]);
  await writeFile(config, `IdentitiesOnly yes\nIdentityFile ${key}\nUserKnownHostsFile ${home}/known_hosts\n`);
  await writeFile(join(home, '.gitconfig'), '[user]\nname = Ada\nemail = ada@example.org\n');
  await layOutPackage(idunn);
  const variables = {
    HOME: home,
    PATH: `${idunn}/bin:/usr/bin:/bin`,
    LANG: 'C.UTF-8',
    TERM: 'dumb',
    IDUNN_SSH_CONFIG: config,
  };

  async function know(name: string, address: string, server: Server): Promise<void> {
    const hostKey = await readFile(server.path('/etc/ssh/ssh_host_ed25519_key.pub'), 'utf8');
    await appendFile(join(home, 'known_hosts'), `${address} ${hostKey}`);
    await appendFile(config, `Host ${name}\nHostName ${address}\n`);
  }

  async function type(line: string, cwd: string): Promise<Typed> {
    const terminal = spawn('script', ['--quiet', '--return', '--command', line, '/dev/null'], { cwd, env: variables });
    let [output, answered] = ['', 0];
    terminal.stdout.setEncoding('utf8').on('data', (text: string) => {
      output += text;
      const questions = output.match(replies.questions) ?? [];
      for (const question of questions.slice(answered)) terminal.stdin.write(`${replies.to(question)}\n`);
      answered = questions.length;
    });
    const [code] = (await once(terminal, 'close')) as [number | null];
    return { code, output: output.replaceAll('\r', '') };
  }
  return { home, idunn, variables, publicKey: await readFile(`${key}.pub`, 'utf8'), know, type };
}

/** What stays on the screen. The progress display redraws itself by moving the cursor up and erasing what is below. */
export function screenOf(output: string): string {
  const lines: string[] = [];
  for (const line of output.split('\n')) {
    const up = line.startsWith('\u001B') ? Number(/^.\[(\d+)A/.exec(line)?.[1] ?? 0) : 0;
    lines.splice(lines.length - up, up, stripVTControlCharacters(line));
  }
  return lines.join('\n');
}
