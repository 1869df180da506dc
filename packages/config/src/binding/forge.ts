import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Sections } from '../document/sections.ts';
import { parseOrigin } from '../names/origin.ts';
import type { Binding, BindingShape } from './schema.ts';

type ForgeKind = NonNullable<NonNullable<Binding['forge']>['kind']>;

const HOSTS: readonly (readonly [RegExp, ForgeKind])[] = [
  [/^github\.|\.ghe\.com$/, 'github'],
  [/^gitlab\./, 'gitlab'],
  [/^forgejo\.|^codeberg\.org$/, 'forgejo'],
  [/^gitea\./, 'gitea'],
];
const API_PATHS = { github: '/api/v3', gitlab: '/api/v4', forgejo: '/api/v1', gitea: '/api/v1' } as const;

/** The service's forge, and the URL of its repository in the API. Each is `null` if the binding does not tell. */
export function forgeOf({ source, forge }: Pick<Binding, 'source'> & Partial<Pick<Binding, 'forge'>>): {
  readonly kind: ForgeKind | null;
  readonly repository: string | null;
} {
  const origin = parseOrigin(source.origin);
  const url = origin?.transport === 'https' ? new URL(source.origin) : null;
  const ssh = origin?.transport === 'ssh' ? origin : null;
  // Drop `ssh.` or `altssh.`, the host prefixes under which GitHub and GitLab offer ssh on port 443.
  const host = url?.host ?? ssh?.host.replace(/^(?:alt)?ssh\.(?=git(?:hub|lab)\.com$)/, '') ?? '';
  const kind = forge?.kind ?? HOSTS.find(([form]) => form.test(host))?.[1] ?? null;

  const path = (url?.pathname ?? ssh?.path ?? source.origin).replaceAll(/^\/+|(?:\.git)?\/*$/g, '');
  const names = path.split('/');
  if (kind === null || origin === null || names.length < 2 || (host === '' && forge?.api === undefined)) {
    return { kind, repository: null };
  }

  // Only GitLab nests its groups. For the other forges, the path before OWNER/NAME is where the forge itself is served.
  const folder = url === null || kind === 'gitlab' ? [] : names.slice(0, -2);
  const usual = /^github\.com$|\.ghe\.com$/.test(host) ? `api.${host}` : [host, ...folder].join('/') + API_PATHS[kind];
  const api = (forge?.api ?? `https://${usual}`).replace(/\/+$/, '');
  if (kind !== 'gitlab') return { kind, repository: `${api}/repos/${names.slice(-2).join('/')}` };
  const root = url === null ? '' : (/^\/(.+\/)api\/v4$/.exec(URL.parse(api)?.pathname ?? '')?.[1] ?? '');
  const project = path.startsWith(root) ? path.slice(root.length) : path;
  return { kind, repository: `${api}/projects/${encodeURIComponent(project)}` };
}

export function checkForge(document: Document, binding: Sections<BindingShape>): readonly ConfigFault[] {
  const { forge, source, registry: _, ...grants } = binding;
  if (forge?.token === undefined || source === undefined) return [];
  const not = (field: string, message: string): ConfigFault[] => [
    faultAt(document, ['forge', field], 'invalid-value', `forge.${field}: ${message}`),
  ];
  const { secret } = forge.token;
  // The token must not reach a program. A recipe can ask for any secret that has its own table, or that a variable,
  // runner or capability refers to, so such a secret is refused as the token (I11).
  if (Object.hasOwn(grants.secret ?? {}, secret) || JSON.stringify(grants).includes(`"secret":"${secret}"`)) {
    return not('token', `the binding also offers "${secret}" to programs; name a stored secret of its own`);
  }
  if (parseOrigin(source.origin) === null) return not('token', 'the source has no Git origin; take the line out');
  const { kind, repository } = forgeOf({ source, forge });
  if (kind === null) return not('kind', 'the origin does not tell; write "github", "gitlab", "forgejo" or "gitea"');
  return repository === null ? not('api', 'it is needed for a local origin, and an origin must end in OWNER/NAME') : [];
}
