import type { DatabaseAccess, LaunchRequest } from '@idunn/authority';
import type { LaunchWords } from '../activations/launch-command.ts';
import type { LogLimits } from '../activations/log-file.ts';

export interface StartRequest extends LaunchRequest {
  /** What to run, with every slot filled. The program gets this environment and no other. */
  readonly command: LaunchWords;
  /** The PostgreSQL login in `command`. Its URL has the address to which the program connects. */
  readonly login?: DatabaseAccess;
  /** The compiled files that `command` may name. They are outside the release. Absent: there are none. */
  readonly compiled?: readonly string[];
  /** The file that takes the program's output. Its directory exists. Open it for appending: rotation truncates it. */
  readonly log: string;
  readonly logLimits: LogLimits;
}
