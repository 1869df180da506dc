// Decides which API calls a session of the dashboard may make, and which role each call needs.

import type { PageRole } from '@idunn/client';
import { isTimelyOperationId, needsOperator, type Refusal, refusal } from '@idunn/kernel';
import { isOfferedLogin } from '../../apps/certificates/dns-providers.ts';

type Fields = Readonly<Record<string, unknown>>;

/** A request as the API routed and parsed it, so that the permission check sees what the handler sees. */
export interface Routed {
  readonly params: Fields;
  readonly body: Fields;
  readonly nowMs: number;
  /** The target of a transaction or a release; `null` if there is none. */
  targetOf(transaction: string): Promise<string | null>;
  /** Whether the app has parts, and a role for the app covers all of them. */
  coversAllParts?(app: string): boolean;
}

/** The least role that allows a request, or `null` if no role allows it. */
type RequiredRole = PageRole | null;

const stewardOf = (target: unknown): PageRole => (typeof target === 'string' ? `steward:${target}` : 'operate');
const pathSteward = ({ params }: Routed): RequiredRole => stewardOf(params['target']);
const bodySteward = ({ body }: Routed): RequiredRole => stewardOf(body['target']);
const isOneOf = (value: unknown, ...words: readonly string[]): boolean => words.some((word) => word === value);
/** No session may send artifacts, because the daemon would fetch an address that the caller chose. */
const bringsArtifacts = (body: unknown): boolean => Object.hasOwn(body ?? {}, 'artifacts');
const targetsIn = ({ targets }: Fields): readonly (Fields | null)[] => (Array.isArray(targets) ? targets : []);

/**
 * A rule that allows only the named fields in a body. A field that a call gains later might give access to the machine.
 */
function only(
  fields: string,
  rule: (request: Routed) => RequiredRole = () => 'operate',
): (request: Routed) => RequiredRole {
  return (routed) =>
    Object.keys(routed.body).every((field) => fields.split(' ').includes(field)) ? rule(routed) : null;
}

/** A session may name a backup only by its file name, not by a path. The daemon looks among the service's backups. */
const roleForBackup = ({ body: { target, file = '' } }: Routed): RequiredRole =>
  typeof file === 'string' && !file.includes('/') ? stewardOf(target) : null;

/** The same for a route that has the service in its path. */
const roleForOwnBackup = (request: Routed): RequiredRole =>
  roleForBackup({ ...request, body: { ...request.body, ...request.params } });

/** The role that a restore needs. An app's steward may not restore a part that another app uses too. */
function roleForRestore(request: Routed): RequiredRole {
  const role = roleForBackup(request);
  const { body } = request;
  const hasOthersParts = 'withParts' in body && request.coversAllParts?.(String(body['target'])) !== true;
  return role !== null && (hasOthersParts || needsOperator(body['accept'])) ? 'operate' : role;
}

/** Every route that a session may call, and the role that it needs. All else is refused. */
export const ROUTES: Readonly<Record<string, PageRole | ((request: Routed) => RequiredRole | Promise<RequiredRole>)>> =
  {
    'GET /v1/people': 'operate',
    'POST /v1/people': 'operate',
    'POST /v1/people/role': 'operate',
    'POST /v1/people/link': 'operate',
    'POST /v1/people/remove': 'operate',
    'POST /v1/people/allow': 'operate',
    'GET /v1/page/sso': 'operate',
    'POST /v1/page/sso': only('issuer clientId clientSecret groupsClaim groups scopes contact reason'),
    'POST /v1/page/sso/remove': only('reason'),
    'GET /v1/page/domain': 'operate',
    // A session may neither choose the address to listen on nor remove the domain.
    // The handler refuses an invited person.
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
    'POST /v1/machines/:name/disks/measure': 'operate',
    'POST /v1/machines/:name/prune': 'operate',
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
    'GET /v1/targets/:target/move': pathSteward,
    'GET /v1/targets/:target/jobs': 'view',
    'GET /v1/targets/:target/usage': 'view',
    'GET /v1/targets/:target/rollout': 'view',
    // A log may contain data about the service's users.
    'GET /v1/targets/:target/logs': pathSteward,
    'GET /v1/targets/:target/logs/follow': pathSteward,
    'GET /v1/targets/:target/logs/entries': pathSteward,
    'GET /v1/targets/:target/logs/access': pathSteward,
    // `apps/exec/terminal-reach.ts` then refuses a shell that would reach the machine.
    'POST /v1/targets/:target/terminals': only('container withLease columns rows'),
    'POST /v1/targets/:target/terminals/:run': only('kind data columns rows bytes'),
    // A steward may take a target down, and so may also put it into maintenance.
    'POST /v1/targets/:target/maintenance': pathSteward,
    'GET /v1/verify/:target': pathSteward,
    'POST /v1/plan': (request) => (bringsArtifacts(request.body) ? null : bodySteward(request)),
    'POST /v1/plan/rollback': bodySteward,
    'POST /v1/commands': roleForCommand,
    // A copy shows the service's data, so it needs the role that may download a backup.
    'POST /v1/targets/:target/look': only('origin', pathSteward),
    'POST /v1/targets/:target/look/discard': only('release reason', pathSteward),
    'POST /v1/targets/:target/rollout/pause': pathSteward,
    'POST /v1/targets/:target/rollout/resume': pathSteward,
    // Advancing a rollout overrules the operator's policy.
    'POST /v1/targets/:target/rollout/advance': 'operate',
    'POST /v1/targets/:target/rollout/abort': pathSteward,
    'POST /v1/releases/:build/revoke': 'operate',
    'POST /v1/releases/:build/retire': 'operate',
    'POST /v1/releases/:build/admit': 'operate',
    // `apps/variables/locks.ts` then refuses the names that reach beyond the app.
    'POST /v1/targets/:target/checkpoint/close': pathSteward,
    'GET /v1/targets/:target/variables': pathSteward,
    'POST /v1/targets/:target/variables': only(
      'variables envText from previous secret plain deploys reason',
      pathSteward,
    ),
    'POST /v1/targets/:target/secrets': only('secrets reason', pathSteward),
    'POST /v1/targets/:target/secrets/remove': only('name reason', pathSteward),
    'POST /v1/job-runs': bodySteward,
    // A job is a command in a container, so it needs the role of the terminal. `apps/jobs/settings.ts` then refuses one
    // that would reach the machine. A command may hold a token, so reading it needs that role too.
    'GET /v1/targets/:target/job-settings': 'operate',
    'POST /v1/targets/:target/job-settings': only('job settings reason'),
    'POST /v1/backups': (request) => ('to' in request.body ? null : bodySteward(request)),
    'POST /v1/backups/verify': only('target file', roleForBackup),
    'POST /v1/backups/try': only('target file', roleForBackup),
    'POST /v1/targets/:target/backups/download': only('file', roleForOwnBackup),
    'POST /v1/targets/:target/backups/take': only('reason', pathSteward),
    // The names of files may tell of the service's users, so a viewer may not list them.
    'POST /v1/targets/:target/backups/contents': only('file path search offset limit', roleForOwnBackup),
    'POST /v1/targets/:target/backups/copy': only('file path mode reason', roleForOwnBackup),
    'GET /v1/targets/:target/backups/download': pathSteward,
    // Only an operator may upload: a backup can contain code and name images, which a steward must bring by repository.
    'POST /v1/targets/:target/backups/upload': 'operate',
    'POST /v1/targets/:target/backups/delete': only('file'),
    'GET /v1/targets/:target/databases': 'view',
    // Only an operator gets a database's password, because that login may do more than the app's own.
    'POST /v1/targets/:target/databases/password': only('name'),
    // A steward may only set a new freeze or hold. Clearing or replacing one would overrule the operator.
    'POST /v1/stops': (request) =>
      request.body['state'] === 'engaged' && request.body['since'] === null ? bodySteward(request) : 'operate',
    'POST /v1/batches/plan': ({ body }) => {
      const targets = targetsIn(body);
      return targets.some(bringsArtifacts) ? null : stewardOf(targets.length === 1 ? targets[0]?.['target'] : null);
    },
    // A steward may not start a batch, because even a batch for one target deploys its missing providers.
    'POST /v1/batches': ({ body }) =>
      isOneOf(body['kind'], 'up', 'restart', 'down') && !targetsIn(body).some(bringsArtifacts) ? 'operate' : null,
    'POST /v1/batches/:id/cancel': 'operate',
    // A viewer may not list previews, because the list includes their password.
    'GET /v1/targets/:target/previews': pathSteward,
    // Only an operator decides that a fork's commit may run.
    'POST /v1/targets/:target/previews': only('action branch pull commit reason', (request) =>
      'commit' in request.body ? 'operate' : pathSteward(request),
    ),
    'GET /v1/targets/:target/domains': 'view',
    // These calls decide who reaches a service. Their strict schemas allow only addresses, flags and a login.
    'POST /v1/targets/:target/domains': 'operate',
    'POST /v1/targets/:target/password': 'operate',
    'POST /v1/targets/:target/allow': 'operate',
    'POST /v1/targets/:target/login': 'operate',
    // The handler checks that the session may see the service, or the one whose preview it is.
    'POST /v1/visits': only('service website origin state path', () => 'view'),
    // A link names other services, and lets one reach another. So a steward of one service gets neither call.
    'GET /v1/targets/:target/links': 'operate',
    'POST /v1/targets/:target/links': only('add remove share reason'),
    // No session gets or sends the text of a binding. `apps/settings/sections.ts` locks what would reach the machine.
    'GET /v1/targets/:target/settings': 'operate',
    'POST /v1/targets/:target/settings': only(
      'digest dryRun repository deployOnPush watchPaths previews agreeToTerms reason ' +
        'limits replicas canary healthPath backups compress',
    ),
    'POST /v1/targets/:target/webhook': only('rotate'),
    'POST /v1/targets/:target/delete': only('deleteState reason'),
    // A session brings the bucket's key itself, and cannot use a file or the role of the machine.
    'POST /v1/offsite': only('bucket credentials recipients password', ({ body }) =>
      Object.keys(body['credentials'] ?? {}).join() === 'text' ? 'operate' : null,
    ),
    'POST /v1/offsite/backups': only('reason'),
    'POST /v1/services/look': only('origin branch directory login hostKey sharedCredential'),
    'GET /v1/shared/git': 'operate',
    'POST /v1/shared/git': only('scope token user reason'),
    // These calls work only on services that the page added. No request can supply the recipe or its corrections.
    'GET /v1/targets/:target/first': 'operate',
    'POST /v1/targets/:target/first': only('settings variables trial reason'),
    'POST /v1/targets/:target/first/trial': only('reason'),
    'POST /v1/services/draft': 'operate',
    'POST /v1/services': 'operate',
    // Reading needs an operator too, because a compose file may contain passwords. None of these three calls gives or
    // uses a grant that reaches the machine.
    'POST /v1/projects': only(
      'target text repository app domain followTags envText variables website addresses health adds reason',
    ),
    'GET /v1/targets/:target/project/files': 'operate',
    'POST /v1/targets/:target/project/files': only('commit texts reason'),
    // The handler refuses daily updates for a service that reaches the machine.
    'POST /v1/targets/:target/project': only('followTags reason'),
    'GET /v1/catalogue': 'operate',
    'POST /v1/catalogue/refresh': 'operate',
    // A session gives an https address and its own token, and can name no file of the machine.
    'POST /v1/catalogue/sources': only('name origin token reason'),
    'GET /v1/catalogue/logo': 'operate',
    // `apps/catalogue/routes.ts` refuses the update and the login of a service that reaches the machine.
    'GET /v1/targets/:target/template': 'operate',
    'POST /v1/targets/:target/template': only('offer text reason'),
    'POST /v1/targets/:target/template/login': only('reason'),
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
    // Other providers and variables could make lego run a program, read a file or call any address.
    'POST /v1/wildcards': only('name provider credentials agreeToTerms', ({ body }) =>
      isOfferedLogin(body['provider'], body['credentials']) ? 'operate' : null,
    ),
    'POST /v1/wildcards/remove': only('name'),
    'POST /v1/region': ({ body }) =>
      isOneOf(body['action'], 'drain', 'end-drain', 'move', 'rebalance') ? 'operate' : null,
  };

async function roleForCommand(request: Routed): Promise<RequiredRole> {
  const { kind, transaction } = request.body;
  if (isOneOf(kind, 'cancel', 'expire')) {
    const target = typeof transaction === 'string' ? await request.targetOf(transaction) : null;
    // A further replica has the record TARGET~N.
    return stewardOf(target?.replace(/~\d+$/, ''));
  }
  if (kind === 'restore')
    return only('kind operationId target file path withCode withParts reason expect accept', roleForRestore)(request);
  if ('newState' in request.body || 'withoutUndo' in request.body || 'triedCommit' in request.body) return null;
  if ('upgradeDatabase' in request.body) return null;
  const overrules = 'allowBreaking' in request.body || 'split' in request.body || needsOperator(request.body['accept']);
  if (kind === 'takeover' || (overrules && isOneOf(kind, 'up', 'rollback'))) {
    return bringsArtifacts(request.body) ? null : 'operate';
  }
  const isListed = isOneOf(kind, 'up', 'restart', 'rollback', 'scale', 'down');
  return isListed && !bringsArtifacts(request.body) ? bodySteward(request) : null;
}

/** `route` is the method and the API's own pattern, such as `GET /v1/inspect/:id`. */
export const whyNotListed = (route: string): Refusal | null => (Object.hasOwn(ROUTES, route) ? null : notOnPage());

const notOnPage = (): Refusal =>
  refusal('role-insufficient', 'No role of the page allows this request.', { remedy: 'Use the command line.' });

/** Why a session with these roles may not ask this; `null` if it may. */
export async function whyNotPermitted(
  roles: readonly PageRole[],
  route: string,
  request: Routed,
): Promise<Refusal | null> {
  const rule = Object.hasOwn(ROUTES, route) ? ROUTES[route] : null;
  const requiredRole = (typeof rule === 'function' ? await rule(request) : rule) ?? null;
  if (requiredRole === null) return notOnPage();
  if (requiredRole !== 'view' && !roles.includes('operate') && !roles.includes(requiredRole)) {
    return refusal(
      'role-insufficient',
      `This needs the role ${requiredRole}, and the session has ${roles.join(', ')}.`,
      {
        remedy: `Ask an operator for a link with that role: idunn open --role ${requiredRole}.`,
      },
    );
  }
  if (!('operationId' in request.body) || isTimelyOperationId(request.body['operationId'], request.nowMs)) return null;
  return refusal('request-invalid', 'The operation id was not made by the page, or by a clock that is ahead.', {
    remedy: 'Set the clock of this computer, or the server’s, to the right time.',
  });
}
