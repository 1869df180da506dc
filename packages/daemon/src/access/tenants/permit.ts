// Decides which API calls a tenant may make, and checks that the tenant owns what each call is about.

import { isTimelyOperationId, needsOperator, type Refusal, refusal } from '@idunn/kernel';

type Fields = Readonly<Record<string, unknown>>;

/** A request as the API routed and parsed it, so that the permission check sees what the handler sees. */
export interface TenantRequest {
  readonly params: Fields;
  readonly query: Fields;
  readonly body: Fields;
}

export interface Tenancy {
  readonly tenant: string;
  hasTarget(target: string): boolean;
  /** Whether the tenant owns a target, a transaction or an incarnation. False if it does not exist. */
  owns(id: string): Promise<boolean>;
  readonly nowMs: number;
}

/** The subjects of a request, all of which the tenant must own. `null` if no tenant may make the request. */
type Subjects = { readonly target?: unknown; readonly id?: unknown } | null;

const ofPath = ({ params }: TenantRequest): Subjects => ({ target: params['target'] });
const ofId = ({ params }: TenantRequest): Subjects => ({ id: params['id'] });
const ofBody = ({ body }: TenantRequest): Subjects => ({ target: body['target'] });
/** Refuses artifacts with a URL, because the daemon would fetch an address that the tenant chose. */
const unlessFetching = (asked: TenantRequest): Subjects =>
  [asked.body['artifacts'] ?? []].flat().every((one) => (one as Fields | null)?.['url'] === null)
    ? ofBody(asked)
    : null;

/** The routes of the API that a tenant may call. All else is refused; `views.ts` serves the fleet-wide ones. */
export const TENANT_ROUTES: Readonly<Record<string, (asked: TenantRequest) => Subjects>> = {
  'GET /v1/version': () => ({}),
  'GET /v1/events': ({ query: { transaction, target } }) => ({
    ...(transaction !== undefined && { id: transaction }),
    ...(target !== undefined && { target }),
  }),
  'GET /v1/transactions/:id': ofId,
  'GET /v1/inspect/:id': ofId,
  'GET /v1/verify/:target': ofPath,
  // These routes show a tenant only its own builds.
  'GET /v1/releases': () => ({}),
  'GET /v1/releases/:build': () => ({}),
  'POST /v1/releases/:build/revoke': () => ({}),
  'POST /v1/releases/:build/retire': () => ({}),
  'POST /v1/releases/:build/admit': () => ({}),
  'GET /v1/targets/:target/releases': ofPath,
  'GET /v1/targets/:target/certificates': ofPath,
  'GET /v1/targets/:target/backups': ofPath,
  'GET /v1/targets/:target/jobs': ofPath,
  'GET /v1/targets/:target/usage': ofPath,
  'GET /v1/targets/:target/logs': ofPath,
  'GET /v1/targets/:target/logs/follow': ofPath,
  'GET /v1/targets/:target/logs/entries': ofPath,
  'GET /v1/targets/:target/logs/access': ofPath,
  // A caller who may take a target down may do this too.
  'POST /v1/targets/:target/maintenance': ofPath,
  'GET /v1/targets/:target/pushes': ofPath,
  'POST /v1/targets/:target/pushes': ofPath,
  'POST /v1/targets/:target/artifacts': ofPath,
  'POST /v1/targets/:target/secrets': ofPath,
  'POST /v1/targets/:target/secrets/remove': ofPath,
  // `advance` is missing, because it overrules the operator's policy.
  'GET /v1/targets/:target/rollout': ofPath,
  'POST /v1/targets/:target/rollout/pause': ofPath,
  'POST /v1/targets/:target/rollout/resume': ofPath,
  'POST /v1/targets/:target/rollout/abort': ofPath,
  // Whoever may deploy can read the data.
  'POST /v1/targets/:target/look': ofPath,
  'POST /v1/targets/:target/look/connection': ofPath,
  'POST /v1/targets/:target/look/discard': ofPath,
  'POST /v1/plan': unlessFetching,
  'POST /v1/plan/rollback': ofBody,
  'POST /v1/job-runs': ofBody,
  // With `to`, the daemon would use its own rights to write to a path that the tenant chose.
  'POST /v1/backups': (asked) => ('to' in asked.body ? null : ofBody(asked)),
  'POST /v1/commands'(asked) {
    const { kind, transaction } = asked.body;
    if (kind === 'cancel' || kind === 'expire') return { id: transaction };
    // A breaking change could affect another tenant's services.
    if ('allowBreaking' in asked.body) return null;
    // A split overrules the stages of the operator's policy.
    if ('split' in asked.body) return null;
    if (needsOperator(asked.body['accept'])) return null;
    return ['up', 'restart', 'rollback', 'scale', 'down'].some((one) => one === kind) ? unlessFetching(asked) : null;
  },
};

export const operatorOnly = (): Refusal => refusal('operator-only', 'A tenant’s socket does not allow this request.');

/** One message for another tenant's subject and for a missing one, so that a tenant learns no names. */
export const notOwn = (subject: unknown, tenant: string): Refusal =>
  refusal('tenant-differs', `Nothing called ${JSON.stringify(subject)} belongs to the tenant ${tenant}.`, {
    remedy:
      'idunn status lists its targets. The operator adds one with the line tenant = "NAME" in a faultless binding.',
  });

/** Why the tenant may not ask this; `null` if it may. `route` is the method and the API's own pattern. */
export async function whyNotForTenant(route: string, asked: TenantRequest, of: Tenancy): Promise<Refusal | null> {
  const subjects = Object.hasOwn(TENANT_ROUTES, route) ? (TENANT_ROUTES[route]?.(asked) ?? null) : null;
  if (subjects === null) return operatorOnly();
  const { target = '', id = '' } = subjects;
  if ('target' in subjects && !(typeof target === 'string' && of.hasTarget(target))) return notOwn(target, of.tenant);
  if ('id' in subjects && !(typeof id === 'string' && (await of.owns(id)))) return notOwn(id, of.tenant);
  if (!('operationId' in asked.body) || isTimelyOperationId(asked.body['operationId'], of.nowMs)) return null;
  return refusal('request-invalid', 'On a tenant’s socket an operation id has the form that Idunn gives it.', {
    remedy:
      'Leave --operation-id out, or use op-TIME-RANDOM: milliseconds of now in 12 hexadecimal digits, and 32 more.',
  });
}
