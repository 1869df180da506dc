import { resolve } from 'node:path';
import { type Answer, answered, type RegionJoined, type RegionRequest } from '@idunn/client';
import { type CommonOptions, type Context, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { credentialsOf, hidden, withDaemon } from '../offsite/bucket-access.ts';

export interface JoinOptions extends CommonOptions {
  readonly address?: string;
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
    'Keep this code away from this server, such as in a password manager.',
    'If the server dies, idunn region replace needs it. Without it, nobody can decrypt the secrets in the bucket.',
    '',
    code ?? '',
    '',
    `${SECRET_NOTE} idunn region code prints it again.`,
    'Next, put each service into the region: idunn region add SERVICE',
    'One machine is enough. To add another: idunn region join root@SERVER',
  ]);
}

/** `idunn region join`. */
export async function regionJoin(environment: Environment, options: JoinOptions): Promise<number> {
  const opened = await withDaemon(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const code = await askForCode(environment);
  if (!code.ok) return refuse(environment, opened.value.json, code.refusal);
  return enter(opened.value, { action: 'join', code: code.value, ...selfOf(environment, options) }, () => [
    'idunn status shows the region.',
  ]);
}

const NO_CODE = {
  code: 'region-code-invalid',
  reason: 'No code was given.',
  remedy:
    'Paste the code that you kept from idunn region init, or pipe it in. idunn region code prints it on a member.',
};

export async function askForCode(environment: Environment): Promise<Answer<string>> {
  const code = await hidden(environment, 'Paste the region’s code (hidden): ');
  return code === '' ? { ok: false, refusal: NO_CODE } : answered(code);
}

/** `idunn region code`: prints only the code on standard output, so that it can be piped. */
export async function regionCode(environment: Environment, options: CommonOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  return show(opened.value, opened.value.client.askRegion({ action: 'code' }), ({ code }) =>
    environment.out.terminal ? [code, '', SECRET_NOTE] : [code],
  );
}

type Entering = Extract<RegionRequest, { action: 'init' | 'join' }>;

const enter = (
  context: Context,
  request: Entering,
  next: (joined: RegionJoined) => readonly string[],
): Promise<number> =>
  show(context, askToEnter(context, request), (joined) => [...joinedLines(joined), ...next(joined)]);

/** Lets the user choose if the machine has several private addresses. */
export async function askToEnter(
  { environment, client, json }: Context,
  request: Entering,
): Promise<Answer<RegionJoined>> {
  if (!json) environment.err.write('Testing the bucket…\n');
  const first = await client.askRegion(request);
  if (first.ok || json) return first;
  const { addresses } = (first.refusal.detail ?? {}) as { readonly addresses?: readonly string[] };
  if (addresses === undefined) return first;
  const alone = request.action === 'init' || request.isAlone ? ' (With one machine, any will do.)' : '';
  const question = `${first.refusal.reason} Which one do the other machines reach?${alone} `;
  const address = (await environment.ask(question))?.trim();
  return address ? client.askRegion({ ...request, address }) : first;
}

export const joinedLines = (joined: RegionJoined): readonly string[] => [
  `Tested the bucket: ${joined.tested.writers} writers raced ${joined.tested.rounds} times, one winner each time.`,
  `${joined.machine} is a member of the region ${joined.name}, at ${joined.address}. See [region] in ${joined.file}.`,
  ...cautionsAbout(joined.bucket),
];

/** Warnings about problems that the race test cannot detect from one machine. */
export function cautionsAbout(bucket: string): readonly string[] {
  if (!/^(?:https:\/\/)?(?:[^/]+\.)?(?:t3\.storage(?:api)?|storage\.tigris)\.dev(?:[:/?]|$)/.test(bucket)) return [];
  return [
    'Warning: at Tigris the bucket must be Single-region or Multi-region, and Idunn cannot check that.',
    'In a Global or Dual-region bucket, machines in different places can both take a service and write.',
  ];
}

export const selfOf = ({ directory }: Environment, { address = 'auto', machine, caFile }: JoinOptions) => ({
  address,
  ...(caFile === undefined ? {} : { caFile: resolve(directory, caFile) }),
  ...(machine === undefined ? {} : { machine }),
});
