import type { Server } from '../../../tests/e2e/lib/server.ts';
import { round } from '../proof.ts';

/** Makes a user who may use sudo, as a rented server has one. */
const RENTED = `useradd --create-home --shell /bin/bash owner
echo 'owner ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/owner
printf '[user]\\nname = Owner\\nemail = owner@example.test\\n[init]\\ndefaultBranch = main\\n' > /etc/gitconfig
echo "127.0.1.1 $(hostname)" >> /etc/hosts`;

/** The person at a server's shell. Keeps what was typed; a command that fails ends the proof. */
export class Owner {
  readonly typed: string[] = [];
  readonly #server: Server;
  readonly #note: (text: string) => void;

  private constructor(server: Server, note: (text: string) => void) {
    this.#server = server;
    this.#note = note;
  }

  static async of(server: Server, note: (text: string) => void): Promise<Owner> {
    await server.sh(RENTED);
    return new Owner(server, note);
  }

  /** Types a line in the home directory, or in one below it. */
  async type(line: string, below = ''): Promise<string> {
    this.typed.push(line);
    this.#note(`~/${below}$ ${line}`);
    return this.#server.sh(line, { user: 'owner', directory: `/home/owner/${below}` });
  }
}

export const secondsSince = (begunMs: number): number => round((performance.now() - begunMs) / 1_000);
