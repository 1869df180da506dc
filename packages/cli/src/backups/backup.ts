import { resolve } from 'node:path';
import { type CommonOptions, type Context, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { renderBackup, renderBackups } from './render.ts';

export interface TakeOptions {
  /** A new file, or a directory for one. */
  readonly to?: string;
  readonly reason?: string;
}

export interface BackupOptions extends CommonOptions, TakeOptions {
  readonly list?: boolean;
  readonly verify?: string;
}

/** `idunn backup TARGET`: takes a backup, lists the backups, or verifies one. */
export async function backup(environment: Environment, target: string, options: BackupOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const context = opened.value;
  const { client, style } = context;
  if (options.list === true) return show(context, client.backups(target), (value) => renderBackups(value, style));
  if (options.verify === undefined) return takeBackup(context, target, options);
  const file = resolve(environment.directory, options.verify);
  announce(context, `Verifying ${file}…`);
  return show(context, client.verifyBackup(target, file), (value) => renderBackup('verified', value, style));
}

/** Takes a backup and prints it or the refusal. Returns the exit code. */
export function takeBackup(context: Context, target: string, { to, reason }: TakeOptions): Promise<number> {
  const { environment, client, style } = context;
  const place = to === undefined ? {} : { to: `${resolve(environment.directory, to)}${to.endsWith('/') ? '/' : ''}` };
  announce(context, `Copying, packing and verifying the state of ${target}…`);
  const taken = client.backup({ target, ...place, ...(reason === undefined ? {} : { reason }) });
  return show(context, taken, (value) => renderBackup('backed up', value, style));
}

/** Prints only on a terminal, because cron would mail the output. */
function announce({ environment, json }: Context, text: string): void {
  if (!json && environment.err.terminal) environment.err.write(`${text}\n`);
}
