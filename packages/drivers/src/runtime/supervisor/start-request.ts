import type { DatabaseAccess, LaunchRequest } from '@idunn/authority';
import type { LaunchWords } from '../activations/launch-command.ts';
import type { LogLimits } from '../activations/log-file.ts';

/** A port on the program's loopback, and the Unix socket to which it leads. */
export interface Forward {
  readonly host: string;
  readonly port: number;
  readonly path: string;
  /** The relay logs in to Redis with this, before the client's first command. */
  readonly password?: string | undefined;
  /** The name of the link that it serves. */
  readonly link?: string;
}

export interface StartRequest extends LaunchRequest {
  /** What to run, with every placeholder filled. The program gets this environment and no other. */
  readonly command: LaunchWords;
  /** The PostgreSQL login in `command`. Its URL has the address to which the program connects. */
  readonly login?: DatabaseAccess;
  /** The ports that a relay opens for the program's links. Those of a rehearsal lead to stand-ins (P5). */
  readonly forwards?: readonly Forward[];
  /** The compiled files that `command` may name. They are outside the release. Absent: there are none. */
  readonly compiled?: readonly string[];
  /** The file that takes the program's output. Its directory exists. Open it for appending: rotation truncates it. */
  readonly log: string;
  readonly logLimits: LogLimits;
}
