import type { GroupRole, SsoRequest, SsoSettings } from '@idunn/client';
import { type CommonOptions, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { printable } from '../render/print.ts';
import { table } from '../render/table.ts';

const SECRET_LIMIT_BYTES = 8_192;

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
  }
  return show(context, client.setSso({ ...request, ...why }), renderSso);
}
