import { type Command, InvalidArgumentError } from 'commander';

export interface PreconditionOptions {
  readonly ifGeneration?: number;
  readonly ifState?: number;
}

function version(text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new InvalidArgumentError('Give a whole number from 0 on, as idunn status --json shows it.');
}

/** Adds `--if-generation` and `--if-state`. The command must send `expectOf(options)` with its request. */
export const withPreconditions = (command: Command): Command =>
  command
    .option('--if-generation <n>', 'do nothing unless the generation is still this one; needs --if-state', version)
    .option('--if-state <n>', 'do nothing unless the state version is still this one; needs --if-generation', version)
    .hook('preAction', (self) => {
      const { ifGeneration, ifState } = self.opts<PreconditionOptions>();
      if ((ifGeneration === undefined) === (ifState === undefined)) return;
      self.error('error: give both --if-generation and --if-state, or neither');
    });

/** The options as the field of a request. */
export const expectOf = ({
  ifGeneration: generation,
  ifState: stateVersion,
}: PreconditionOptions): { readonly expect?: { generation: number; stateVersion: number } } =>
  generation === undefined || stateVersion === undefined ? {} : { expect: { generation, stateVersion } };

/** Exits with a usage error if the command has preconditions, which `what` does not support. */
export function noPreconditions(command: Command, what: string): void {
  if ('ifState' in command.opts()) command.error(`error: --if-generation and --if-state are not for ${what}`);
}
