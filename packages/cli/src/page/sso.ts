import type { GroupRole, SsoRequest, SsoSettings } from '@idunn/client';
import { refusal } from '@idunn/kernel';
import { type CommonOptions, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { printable } from '../render/print.ts';
import { table } from '../render/table.ts';

const SECRET_LIMIT_BYTES = 8_192;
const NO_SECRET = refusal('request-invalid', 'The client secret is empty.', {
  remedy: 'Paste it at the prompt, or pipe it into this command.',
});

interface SsoOptions extends CommonOptions, Pick<SsoRequest, 'clientId' | 'groupsClaim' | 'contact' | 'reason'> {
  readonly group?: GroupRole[];
  /** `false` after `--no-groups`. */
  readonly groups: boolean;
  readonly scopes?: string;
  readonly resume?: true;
  readonly remove?: true;
}

function renderSso({ provider, redirectUri }: SsoSettings): string[] {
  const redirect =
    redirectUri === null
      ? 'First give the dashboard a domain: idunn dashboard domain NAME'
      : `The redirect URI to register at the provider: ${redirectUri}`;
  if (provider === null) {
    return ['Single sign-on is off.', redirect, 'Then run: idunn dashboard sso ISSUER --client-id ID'];
  }
  const { issuer, clientId, groups, groupsClaim, paused } = provider;
  const rows = groups.map(({ group, role, services }) => [printable(group), role, services?.join(',') ?? 'all']);
  return [
    printable(`Single sign-on uses ${issuer}, with the client ${clientId}.`),
    redirect,
    ...(rows.length === 0
      ? ['No group has a role, so only invited people get in. To add one: --group GROUP=ROLE']
      : table([[printable(`group (claim ${groupsClaim})`), 'role', 'services'], ...rows])),
    ...(paused ? ['A restore has paused it. Check idunn people list, and then run: idunn dashboard sso --resume'] : []),
  ];
}

/** `--group` replaces the whole list, which surprises whoever meant to add one group. */
function droppedLines(before: SsoSettings, { provider }: SsoSettings): string[] {
  const dropped = (before.provider?.groups ?? [])
    .filter(({ group }) => !provider?.groups.some((one) => one.group === group))
    .map(({ group, role, services }) => `${group}=${role}${services ? `:${services.join(',')}` : ''}`);
  if (dropped.length === 0) return [];
  return [printable(`No longer on the list: ${dropped.join(' ')}. To keep a group, give it with --group each time.`)];
}

/** `idunn dashboard sso`. Without a change it only shows the settings. */
export async function manageSso(environment: Environment, issuer: string | undefined, options: SsoOptions) {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const context = opened.value;
  const { client } = context;
  const { clientId, groupsClaim, contact, reason } = options;
  const why = reason === undefined ? {} : { reason };
  if (options.remove) return show(context, client.removeSso(why), () => ['Single sign-on is off.']);

  const groups = options.groups ? options.group : [];
  const scopes = options.scopes?.split(/[\s,]+/).filter(Boolean);
  const fields = Object.entries({ issuer, clientId, groups, groupsClaim, scopes, contact });
  const request: SsoRequest = Object.fromEntries(fields.filter(([, value]) => value !== undefined));
  if (Object.keys(request).length === 0 && !options.resume) return show(context, client.sso(), renderSso);
  if (clientId !== undefined) {
    const prompt = { text: 'Client secret (hidden): ', endsWith: 'line' } as const;
    request.clientSecret = (await environment.secretInput?.(prompt, SECRET_LIMIT_BYTES))?.toString() ?? '';
    if (request.clientSecret.trim() === '') return refuse(environment, context.json, NO_SECRET);
  }
  const before = await client.sso();
  if (!before.ok) return refuse(environment, context.json, before.refusal);
  return show(context, client.setSso({ ...request, ...why }), (after) => [
    ...renderSso(after),
    ...droppedLines(before.value, after),
  ]);
}
