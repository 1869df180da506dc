// Decides which API calls a session of the dashboard may make, and which role each call needs.

import type { PageRole } from '@idunn/client';
import { isTimelyOperationId, type Refusal, refusal } from '@idunn/kernel';
import { isOfferedLogin } from '../../apps/certificates/dns-providers.ts';

type Fields = Readonly<Record<string, unknown>>;

/** A request as the API routed and parsed it, so that the permission check sees what the handler sees. */
export interface Routed {
  readonly params: Fields;
  readonly body: Fields;
  readonly nowMs: number;
  /** The target of a transaction or a release; `null` if there is none. */
  targetOf(transaction: string): Promise<string | null>;
  /** Whether an app has parts, and a role for it covers them all. */
  coversAllParts?(app: string): boolean;
}

/** The least role that allows a request. `null`: none does. */
type Need = PageRole | null;

const stewardOf = (target: unknown): PageRole => (typeof target === 'string' ? `steward:${target}` : 'operate');
const ofPath = ({ params }: Routed): Need => stewardOf(params['target']);
const ofBody = ({ body }: Routed): Need => stewardOf(body['target']);
const isOneOf = (value: unknown, ...words: readonly string[]): boolean => words.some((word) => word === value);
/** An artifact makes the daemon fetch an address that the caller chose. */
const bringsArtifacts = (asked: unknown): boolean => Object.hasOwn(asked ?? {}, 'artifacts');
const targetsIn = ({ targets }: Fields): readonly (Fields | null)[] => (Array.isArray(targets) ? targets : []);

/**
 * A rule that allows only the named fields in a body. A field that a call gains later might give access to the machine.
 */
function only(fields: string, rule: (asked: Routed) => Need = () => 'operate'): (asked: Routed) => Need {
  return (asked) => (Object.keys(asked.body).every((field) => fields.split(' ').includes(field)) ? rule(asked) : null);
}

/** A backup's id is a name, which the daemon looks up among the service's own. */
const ofOwnBackup = ({ body: { target, file = '' } }: Routed): Need =>
  typeof file === 'string' && !file.includes('/') ? stewardOf(target) : null;

/** The role that a restore needs. An app's steward may not restore a part that another app uses too. */
function ofRestore(asked: Routed): Need {
  const need = ofOwnBackup(asked);
  return need !== null && 'withParts' in asked.body && asked.coversAllParts?.(String(asked.body['target'])) !== true
    ? 'operate'
    : need;
}

/** Every route that a session may call, and the role that it needs. All else is refused. */
export const ROUTES: Readonly<Record<string, PageRole | ((asked: Routed) => Need | Promise<Need>)>> = {
  'GET /v1/people': 'operate',
  'POST /v1/people': 'operate',
  'POST /v1/people/role': 'operate',
  'POST /v1/people/link': 'operate',
  'POST /v1/people/remove': 'operate',
  'GET /v1/page/domain': 'operate',
  // A session chooses no address to listen on, and cannot take the domain away. The route refuses an invited person.
  'POST /v1/page/domain': only('name agreeToTerms reason', ({ body }) => (body['name'] === null ? null : 'operate')),
  'GET /v1/version': 'view',
  'GET /v1/fleet': 'view',
  'GET /v1/status': 'view',
  'GET /v1/live': 'view',
  'GET /v1/traffic': 'view',
  'GET /v1/summaries': 'view',
  'GET /v1/events': 'view',
  'GET /v1/history': 'view',
  'GET /v1/incidents': 'view',
  'GET /v1/graph': 'view',
  'GET /v1/doctor': 'view',
  'GET /v1/region': 'view',
  'GET /v1/machines': 'view',
  'GET /v1/machines/:name/usage': 'view',
  'GET /v1/machines/:name/disks': 'view',
  'GET /v1/ladder': 'view',
  'GET /v1/certificates': 'view',
  'GET /v1/inspect/:id': 'view',
  'GET /v1/builds/:build': 'view',
  'GET /v1/releases': 'view',
  'GET /v1/releases/:build': 'view',
  'GET /v1/transactions/:id': 'view',
  'GET /v1/batches/:id': 'view',
  'GET /v1/targets/:target/releases': 'view',
  'GET /v1/targets/:target/authorizations': 'view',
  'GET /v1/targets/:target/certificates': 'view',
  'GET /v1/targets/:target/backups': 'view',
  'GET /v1/targets/:target/move': ofPath,
  'GET /v1/targets/:target/jobs': 'view',
  'GET /v1/targets/:target/usage': 'view',
  'GET /v1/targets/:target/rollout': 'view',
  // A log may contain data about the service's users.
  'GET /v1/targets/:target/logs': ofPath,
  'GET /v1/targets/:target/logs/follow': ofPath,
  'GET /v1/targets/:target/logs/entries': ofPath,
  'GET /v1/targets/:target/logs/access': ofPath,
  // `apps/exec/terminal-reach.ts` then refuses a shell that would reach the machine.
  'POST /v1/targets/:target/terminals': only('container withLease columns rows'),
  'POST /v1/targets/:target/terminals/:run': only('kind data columns rows bytes'),
  // A caller who may take a target down may do this too.
  'POST /v1/targets/:target/maintenance': ofPath,
  'GET /v1/verify/:target': ofPath,
  'POST /v1/plan': (asked) => (bringsArtifacts(asked.body) ? null : ofBody(asked)),
  'POST /v1/plan/rollback': ofBody,
  'POST /v1/commands': ofCommand,
  'POST /v1/targets/:target/rollout/pause': ofPath,
  'POST /v1/targets/:target/rollout/resume': ofPath,
  // Advancing a rollout overrules the operator's policy.
  'POST /v1/targets/:target/rollout/advance': 'operate',
  'POST /v1/targets/:target/rollout/abort': ofPath,
  'POST /v1/releases/:build/revoke': 'operate',
  'POST /v1/releases/:build/retire': 'operate',
  'POST /v1/releases/:build/admit': 'operate',
  // `apps/variables/locks.ts` then refuses the names that reach beyond the app.
  'GET /v1/targets/:target/variables': ofPath,
  'POST /v1/targets/:target/variables': only('variables envText from secret plain deploys reason', ofPath),
  'POST /v1/targets/:target/secrets': only('secrets reason', ofPath),
  'POST /v1/targets/:target/secrets/remove': only('name reason', ofPath),
  'POST /v1/job-runs': ofBody,
  'POST /v1/backups': (asked) => ('to' in asked.body ? null : ofBody(asked)),
  'POST /v1/backups/verify': only('target file', ofOwnBackup),
  'POST /v1/backups/try': only('target file', ofOwnBackup),
  'POST /v1/targets/:target/backups/download': only('file', ({ params, body, ...rest }) =>
    ofOwnBackup({ ...rest, params, body: { ...body, ...params } }),
  ),
  'GET /v1/targets/:target/backups/download': ofPath,
  // A backup can hold code and name images, which a steward may bring only through the repository.
  'POST /v1/targets/:target/backups/upload': 'operate',
  'POST /v1/targets/:target/backups/delete': only('file'),
  'GET /v1/targets/:target/databases': 'view',
  // Only an operator gets a database's password, because that login may do more than the app's own.
  'POST /v1/targets/:target/databases/password': only('name'),
  // A steward may only set a new freeze or hold. Clearing or replacing one would overrule the operator.
  'POST /v1/stops': (asked) =>
    asked.body['state'] === 'engaged' && asked.body['since'] === null ? ofBody(asked) : 'operate',
  'POST /v1/batches/plan': ({ body }) => {
    const targets = targetsIn(body);
    return targets.some(bringsArtifacts) ? null : stewardOf(targets.length === 1 ? targets[0]?.['target'] : null);
  },
  // A steward may not start a batch, because even a batch for one target deploys its missing providers.
  'POST /v1/batches': ({ body }) =>
    isOneOf(body['kind'], 'up', 'restart', 'down') && !targetsIn(body).some(bringsArtifacts) ? 'operate' : null,
  'POST /v1/batches/:id/cancel': 'operate',
  // A viewer may not list previews, because the list includes their password.
  'GET /v1/targets/:target/previews': ofPath,
  // Only an operator decides that a fork's commit may run.
  'POST /v1/targets/:target/previews': only('action branch pull commit reason', (asked) =>
    'commit' in asked.body ? 'operate' : ofPath(asked),
  ),
  'GET /v1/targets/:target/domains': 'view',
  // These strict bodies hold only names, flags and a login. Both decide who reaches a service.
  'POST /v1/targets/:target/domains': 'operate',
  'POST /v1/targets/:target/password': 'operate',
  // No session gets or sends the text of a binding. `apps/settings/sections.ts` locks what would reach the machine.
  'GET /v1/targets/:target/settings': 'operate',
  'POST /v1/targets/:target/settings': only(
    'digest dryRun repository deployOnPush previews agreeToTerms limits healthPath backups compress reason',
  ),
  'POST /v1/targets/:target/webhook': only('rotate'),
  'POST /v1/targets/:target/delete': only('deleteState reason'),
  // A session brings the bucket's key itself, and cannot use a file or the role of the machine.
  'POST /v1/offsite': only('bucket credentials recipients', ({ body }) =>
    Object.keys(body['credentials'] ?? {}).join() === 'text' ? 'operate' : null,
  ),
  'POST /v1/offsite/backups': only('reason'),
  'POST /v1/services/look': only('origin branch directory login hostKey'),
  // These serve only what the page has added. The daemon takes the recipe and its corrections from no request.
  'GET /v1/targets/:target/first': 'operate',
  'POST /v1/targets/:target/first': only('settings variables trial reason'),
  'POST /v1/targets/:target/first/trial': only('reason'),
  'POST /v1/services/draft': 'operate',
  'POST /v1/services': 'operate',
  // A compose file may hold passwords. Neither call gives or uses a grant that reaches the machine.
  'POST /v1/projects': only('target text repository envText variables website health adds reason'),
  'GET /v1/targets/:target/project/files': 'operate',
  'POST /v1/targets/:target/project/files': only('commit texts reason'),
  'POST /v1/services/delete': only('target reason'),
  'GET /v1/targets/:target/servers': 'view',
  'POST /v1/targets/:target/servers': only('kind version variables reason'),
  'POST /v1/targets/:target/servers/use': only('operationId reason'),
  'GET /v1/notify': 'operate',
  'POST /v1/notify': only('url kind name to from deployments'),
  'POST /v1/notify/test': 'operate',
  'POST /v1/notify/remove': 'operate',
  'POST /v1/certificates/renew': 'operate',
  'GET /v1/wildcards': 'operate',
  // Other providers and variables could make lego run a program, read a file or call an address of the caller's choice.
  'POST /v1/wildcards': only('name provider credentials agreeToTerms', ({ body }) =>
    isOfferedLogin(body['provider'], body['credentials']) ? 'operate' : null,
  ),
  'POST /v1/wildcards/remove': only('name'),
  'POST /v1/region': ({ body }) =>
    isOneOf(body['action'], 'drain', 'end-drain', 'move', 'rebalance') ? 'operate' : null,
};

async function ofCommand(asked: Routed): Promise<Need> {
  const { kind, transaction } = asked.body;
  if (isOneOf(kind, 'cancel', 'expire')) {
    const target = typeof transaction === 'string' ? await asked.targetOf(transaction) : null;
    // A further replica has the record TARGET~N.
    return stewardOf(target?.replace(/~\d+$/, ''));
  }
  if (kind === 'restore')
    return only('kind operationId target file withCode withParts reason expect', ofRestore)(asked);
  if ('newState' in asked.body || 'withoutUndo' in asked.body || 'triedCommit' in asked.body) return null;
  if ('upgradeDatabase' in asked.body) return null;
  if (kind === 'takeover' || ('allowBreaking' in asked.body && isOneOf(kind, 'up', 'rollback'))) {
    return bringsArtifacts(asked.body) ? null : 'operate';
  }
  const isListed = isOneOf(kind, 'up', 'restart', 'rollback', 'scale', 'down');
  return isListed && !bringsArtifacts(asked.body) ? ofBody(asked) : null;
}

/** `route` is the method and the API's own pattern, such as `GET /v1/inspect/:id`. */
export const whyNotListed = (route: string): Refusal | null => (Object.hasOwn(ROUTES, route) ? null : notOnPage());

const notOnPage = (): Refusal =>
  refusal('role-insufficient', 'No role of the page allows this request.', { remedy: 'Use the command line.' });

/** Why a session with these roles may not ask this; `null` if it may. */
export async function whyNotPermitted(
  roles: readonly PageRole[],
  route: string,
  asked: Routed,
): Promise<Refusal | null> {
  const rule = Object.hasOwn(ROUTES, route) ? ROUTES[route] : null;
  const need = (typeof rule === 'function' ? await rule(asked) : rule) ?? null;
  if (need === null) return notOnPage();
  if (need !== 'view' && !roles.includes('operate') && !roles.includes(need)) {
    return refusal('role-insufficient', `This needs the role ${need}, and the session has ${roles.join(', ')}.`, {
      remedy: `Ask an operator for a link with that role: idunn open --role ${need}.`,
    });
  }
  if (!('operationId' in asked.body) || isTimelyOperationId(asked.body['operationId'], asked.nowMs)) return null;
  return refusal('request-invalid', 'The operation id was not made by the page, or by a clock that is ahead.', {
    remedy: 'Set the clock of this computer, or the server’s, to the right time.',
  });
}
