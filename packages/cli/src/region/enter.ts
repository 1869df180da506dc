import { resolve } from 'node:path';
import { type RegionJoined, type RegionRequest } from '@idunn/client';
import { type CommonOptions, type Context, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { credentialsOf, hidden, withDaemon } from '../offsite/bucket-access.ts';

export interface JoinOptions extends CommonOptions {
  readonly address: string;
  readonly machine?: string;
  readonly caFile?: string;
}

export interface RegionInitOptions extends JoinOptions {
  readonly name?: string;
  readonly credentialsFile?: string;
  readonly instanceRole?: boolean;
  readonly autoScalingGroup?: string;
}

const SECRET_NOTE = 'The code holds the bucket’s key and the region’s. Treat it as a password.';

/** `idunn region init URL`. Running it again finishes an interrupted run, or prints the code. */
export async function regionInit(
  environment: Environment,
  bucket: string,
  options: RegionInitOptions,
): Promise<number> {
  const opened = await withDaemon(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const context = opened.value;
  const status = await context.client.status();
  const credentials = await credentialsOf(environment, options, status.ok && status.value.region !== undefined);
  if (!credentials.ok) return refuse(environment, context.json, credentials.refusal);
  const name = options.name === undefined ? {} : { name: options.name };
  const request = { action: 'init', bucket, ...name, ...credentials.value, ...selfOf(environment, options) } as const;
  const { autoScalingGroup } = options;
  return enter(context, autoScalingGroup === undefined ? request : { ...request, autoScalingGroup }, ({ code }) => [
    '',
    'On every other machine, run idunn region join --address ITS-ADDRESS and paste this code:',
    '',
    code ?? '',
    '',
    `${SECRET_NOTE} idunn region code prints it again.`,
    'To let a service move, add the line [region] to the end of its binding and run idunn up SERVICE.',
    'For clients to reach it at any machine, its route listens on 0.0.0.0.',
  ]);
}

/** `idunn region join`. */
export async function regionJoin(environment: Environment, options: JoinOptions): Promise<number> {
  const opened = await withDaemon(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const code = await hidden(environment, 'Paste the region’s code (hidden): ');
  if (code === '') return refuse(environment, opened.value.json, NO_CODE);
  return enter(opened.value, { action: 'join', code, ...selfOf(environment, options) }, () => [
    'idunn status shows the region.',
  ]);
}

const NO_CODE = {
  code: 'region-code-invalid',
  reason: 'No code was given.',
  remedy: 'Run idunn region code on a member. Paste what it prints when asked, or pipe it in.',
};

/** `idunn region code`: prints only the code on standard output, so that it can be piped. */
export async function regionCode(environment: Environment, options: CommonOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  return show(opened.value, opened.value.client.askRegion({ action: 'code' }), ({ code }) =>
    environment.out.terminal ? [code, '', SECRET_NOTE] : [code],
  );
}

function enter(
  context: Context,
  request: Extract<RegionRequest, { action: 'init' | 'join' }>,
  next: (joined: RegionJoined) => readonly string[],
): Promise<number> {
  if (!context.json) context.environment.err.write('Testing the bucket…\n');
  return show(context, context.client.askRegion(request), (joined) => [
    `Tested the bucket: ${joined.tested.writers} writers raced ${joined.tested.rounds} times, one winner each time.`,
    `${joined.machine} is a member of the region ${joined.name}, at ${joined.address}. See [region] in ${joined.file}.`,
    ...cautionsAbout(joined.bucket),
    ...next(joined),
  ]);
}

/** Warnings about problems that the race test cannot detect from one machine. */
export function cautionsAbout(bucket: string): readonly string[] {
  if (!/^(?:https:\/\/)?(?:[^/]+\.)?(?:t3\.storage(?:api)?|storage\.tigris)\.dev(?:[:/?]|$)/.test(bucket)) return [];
  return [
    'Warning: at Tigris the bucket must be Single-region or Multi-region, and Idunn cannot check that.',
    'In a Global or Dual-region bucket, machines in different places can both take a service and write.',
  ];
}

const selfOf = ({ directory }: Environment, { address, machine, caFile }: JoinOptions) => ({
  address,
  ...(caFile === undefined ? {} : { caFile: resolve(directory, caFile) }),
  ...(machine === undefined ? {} : { machine }),
});
