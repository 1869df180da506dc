import { resolve } from 'node:path';
import { type Answer, answered, type RegionJoined, type RegionRequest } from '@idunn/client';
import { type CommonOptions, type Context, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { startDaemon } from '../edge/start-daemon.ts';
import { decline } from '../upgrade/decline.ts';

export interface JoinOptions extends CommonOptions {
  readonly address: string;
  readonly machine?: string;
}

export interface RegionInitOptions extends JoinOptions {
  readonly name?: string;
  readonly credentialsFile?: string;
  readonly instanceRole?: boolean;
}

type Credentials = Pick<Extract<RegionRequest, { action: 'init' }>, 'credentials'>;

const INPUT_LIMIT_BYTES = 16_000;
const SECRET_NOTE = 'The code holds the bucket’s key and the region’s. Treat it as a password.';

/** `idunn region init URL`. Run again, it finishes what was interrupted, or prints the code. */
export async function regionInit(
  environment: Environment,
  bucket: string,
  options: RegionInitOptions,
): Promise<number> {
  const opened = await withDaemon(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const context = opened.value;
  const credentials = await credentialsOf(context, options);
  if (!credentials.ok) return refuse(environment, context.json, credentials.refusal);
  const name = options.name === undefined ? {} : { name: options.name };
  const request = { action: 'init', bucket, ...name, ...credentials.value, ...selfOf(options) } as const;
  return enter(context, request, ({ code }) => [
    '',
    'On every other machine, run idunn region join --address ITS-ADDRESS and paste this code:',
    '',
    code ?? '',
    '',
    `${SECRET_NOTE} idunn region code prints it again.`,
    'To let a service move, add the line [region] to the end of its binding and run idunn up TARGET.',
    'For clients to reach it at any machine, its route listens on 0.0.0.0.',
  ]);
}

/** `idunn region join`. */
export async function regionJoin(environment: Environment, options: JoinOptions): Promise<number> {
  const opened = await withDaemon(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const code = await hidden(environment, 'Paste the region’s code (hidden): ');
  if (code === '') return refuse(environment, opened.value.json, NO_CODE);
  return enter(opened.value, { action: 'join', code, ...selfOf(options) }, () => ['idunn status shows the region.']);
}

const NO_CODE = {
  code: 'region-code-invalid',
  reason: 'No code was given.',
  remedy: 'Run idunn region code on a member. Paste what it prints when asked, or pipe it in.',
};

/** `idunn region code`: the code alone is on standard output, so that it can be piped. */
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

/** What the race test cannot find out from one machine. */
export function cautionsAbout(bucket: string): readonly string[] {
  if (!/^(?:https:\/\/)?(?:[^/]+\.)?(?:t3\.storage(?:api)?|storage\.tigris)\.dev(?:[:/?]|$)/.test(bucket)) return [];
  return [
    'Warning: at Tigris the bucket must be Single-region or Multi-region, and Idunn cannot check that.',
    'In a Global or Dual-region bucket, machines in different places can both take a service and write.',
  ];
}

/** The daemon does the work, so one is started where none runs. */
async function withDaemon(environment: Environment, options: CommonOptions): Promise<Answer<Context>> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return opened;
  const running = await opened.value.client.version();
  if (running.ok) return opened;
  if (running.refusal.code !== 'daemon-unreachable' || opened.value.server !== undefined) return running;
  environment.err.write('No daemon runs; starting one.\n');
  const started = await startDaemon(opened.value);
  return started.ok ? opened : started;
}

const selfOf = ({ address, machine }: JoinOptions) => ({
  address,
  ...(machine === undefined ? {} : { machine }),
});

async function credentialsOf(
  { environment, client }: Context,
  options: RegionInitOptions,
): Promise<Answer<Credentials>> {
  if (options.instanceRole === true) return answered({ credentials: 'instance-role' });
  if (options.credentialsFile !== undefined) {
    return answered({ credentials: { file: resolve(environment.directory, options.credentialsFile) } });
  }
  const status = await client.status();
  const isMember = status.ok && status.value.region !== undefined;
  const id = await environment.ask(`The bucket’s access key id${isMember ? ' (Enter keeps the present key)' : ''}: `);
  // Without a terminal nobody is asked, and standard input is a credentials file.
  const given = id === null ? await hidden(environment, '') : id.trim();
  if (given === '') {
    const remedy = 'Run it on a terminal, or add --credentials-file FILE or --instance-role.';
    return isMember ? answered({}) : decline('bucket-credentials-unusable', 'No key was given.', { remedy });
  }
  if (id === null) return answered({ credentials: { text: given } });
  const secret = await hidden(environment, 'Its secret access key (hidden): ');
  return answered({ credentials: { text: `AWS_ACCESS_KEY_ID="${given}"\nAWS_SECRET_ACCESS_KEY="${secret}"\n` } });
}

async function hidden(environment: Environment, text: string): Promise<string> {
  const input = await environment.secretInput?.({ text, endsWith: 'line' }, INPUT_LIMIT_BYTES);
  return (input?.subarray(0, INPUT_LIMIT_BYTES).toString() ?? '').trim();
}
