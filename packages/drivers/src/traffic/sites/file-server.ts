import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { LinkPort } from '@idunn/authority';
import { type Clock, type Outcome, ok, SMALL_HEAP, type Timers } from '@idunn/kernel';
import { ControlLink, installedBuild, outcomeOf } from '@idunn/kernel/helper';
import type { MemberProcess } from '@idunn/router';
import { HelperSupervisor, hungAt } from '@idunn/system';
import { unlinkIfThere } from '@idunn/system/files';
import { memberProcess } from '../router/own-member.ts';
import { isFileServer, type FileServerProtocol as Protocol } from './protocol.ts';

export interface FileServerOptions {
  readonly fleet: string;
  /** Identifies the installed build. A server from another build is replaced. */
  readonly build: string;
  readonly controlSocket: string;
  readonly logFile: string;
  /** Called with the process id of each server that is started. */
  readonly onSpawn?: (pid: number) => void;
  readonly clock: Clock;
  readonly timers: Timers;
}

const ANSWER_MS = 5_000;
const NAME = { name: 'file server', unreachable: 'file-server-unreachable', lost: 'file-server-unreachable' } as const;

/** The daemon's handle on the fleet's file server, which is started on first use and then kept running. */
export class FileServer {
  readonly #options: FileServerOptions;
  readonly #link: ControlLink<Protocol>;
  readonly #supervisor: HelperSupervisor<Protocol>;

  constructor(options: FileServerOptions) {
    this.#options = options;
    const { fleet, build, controlSocket, logFile, onSpawn, clock, timers } = options;
    const state = (is: 'up' | 'down'): void => (is === 'down' ? this.#supervisor.lost() : undefined);
    this.#link = new ControlLink({ ...NAME, controlSocket, greeting: {}, timers, state, notice: () => undefined });
    this.#supervisor = new HelperSupervisor({
      link: this.#link,
      launch: {
        name: NAME.name,
        argv: [...program(), '--fleet', fleet, '--control', controlSocket, '--build', build],
        environment: { MALLOC_ARENA_MAX: SMALL_HEAP.MALLOC_ARENA_MAX },
        files: [controlSocket],
        logFile,
        failed: 'file-server-start-failed',
        onSpawn,
      },
      // The file server takes no lock, so a start is never refused because one is already running.
      codes: { unreachable: NAME.unreachable, alreadyRunning: NAME.unreachable },
      // The old server loses its control socket, but keeps serving until the routes have moved off it.
      replace: async (hello) => {
        if (hello.build === build) return 'stays';
        await unlinkIfThere(controlSocket);
        this.#link.close();
        return 'asked';
      },
      hung: hungAt(controlSocket, clock),
      timers,
    });
  }

  get link(): LinkPort {
    return this.#supervisor;
  }

  /** The server's greeting, or `null` while it is not connected. */
  get hello(): Protocol['answers']['hello'] | null {
    return this.#link.hello;
  }

  /** Returns within two seconds, while the connection attempt continues in the background. */
  look(): Promise<Outcome<Protocol['answers']['hello']>> {
    return this.#supervisor.look();
  }

  async ask<O extends keyof Protocol['asks']>(
    op: O,
    ask: Protocol['asks'][O],
  ): Promise<Outcome<Protocol['answers'][O]>> {
    const running = await this.#supervisor.ensure();
    return running.ok ? outcomeOf(await this.#link.call(op, ask, ANSWER_MS), NAME) : running;
  }

  /**
   * The process of a route's member, for the router's check of its listener. `null` if the member is not a file server.
   */
  processOf(activation: string): MemberProcess | null {
    if (!isFileServer(activation)) return null;
    const { hello } = this.#link;
    return hello?.activation === activation ? memberProcess(hello.pid, this.#options.clock.bootId) : 'gone';
  }

  /** Stops the server permanently, without starting one first. Returns its process id, or `null` if none runs. */
  async stop(): Promise<Outcome<number | null>> {
    const { controlSocket } = this.#options;
    this.#supervisor.letGo();
    const running = existsSync(controlSocket) || this.hello !== null ? await this.#link.connect() : null;
    if (running?.ok === false && this.#link.isMute) return running;
    const stopped = running?.ok ? outcomeOf(await this.#link.call('stop', {}, ANSWER_MS), NAME) : null;
    if (stopped?.ok === false) return stopped;
    await unlinkIfThere(controlSocket);
    return ok(running?.ok ? running.value.pid : null);
  }

  /** Disconnects from the server, which keeps serving. */
  letGo(): void {
    this.#supervisor.letGo();
    this.#link.close();
  }
}

/** Identifies the installed build. It changes when the installed files are replaced. */
export const fileServerBuild = (): string => installedBuild([import.meta.url, import.meta.resolve('@idunn/kernel')]);

function program(): readonly [string, ...string[]] {
  const fromSource = import.meta.url.endsWith('.ts');
  const file = fileURLToPath(new URL(fromSource ? './server/main.ts' : './server/main.js', import.meta.url));
  return [process.execPath, '--max-semi-space-size=2', ...(fromSource ? ['--conditions=source'] : []), file];
}
