import type { Code } from '@idunn/kernel';

/**
 * The codes of the record kind `incident`. The older Idunn of commit `5ad3813b` refuses such a record with any other
 * code, so this list must not grow.
 */
export const FIRST_INCIDENT_CODES = [
  'admitted-process-lost',
  'admitted-unjudged',
  'adopt-interrupted',
  'agent-silent',
  'attendant-unreachable',
  'backup-binding-invalid',
  'backup-failed',
  'backup-overdue',
  'backup-unrestorable',
  'binding-missing',
  'certificate-order-failed',
  'claim-unreadable',
  'continuity-held',
  'disk-full',
  'engine-fault',
  'exchange-faults-repeated',
  'file-server-unreachable',
  'fence-not-proven',
  'firewall-not-applied',
  'foreign-claim',
  'hold-unreadable',
  'interpreter-changed',
  'job-failed',
  'lease-row-unexpected',
  'lease-row-unreadable',
  'machine-removed',
  'observer-unreachable',
  'offsite-failed',
  'offsite-overdue',
  'offsite-second-machine',
  'operator-required',
  'pods-not-gone',
  'policy-unreadable',
  'postgres-writers-differ',
  'presence-lapsed',
  'process-down',
  'projection-foreign',
  'proxy-edited',
  'proxy-lagging',
  'proxy-unreachable',
  'region-trouble',
  'release-altered',
  'release-files-added',
  'release-revoked',
  'removal-incomplete',
  'replicas-missing',
  'restart-overdue',
  'restarted-too-often',
  'restore-unfinished',
  'rollout-aborted',
  'rollout-stalled',
  'route-certificate-expiring',
  'route-certificate-unusable',
  'router-unreachable',
  'site-flip-unfinished',
  'site-link-unexpected',
  'site-route-disagrees',
  'schedule-missed',
  'state-gone',
  'stop-unreadable',
  'store-fault',
  'trust-lapsed',
  'trust-unjudged',
  'unrecorded-process',
  'unrecorded-site',
  'verdict-missing',
] as const satisfies readonly Code[];

/**
 * The codes of the record kind `later-incident`, which the Idunn of commit `5ad3813b` ignores. The Idunn of commit
 * `53424c07` refuses such a record with any other code, so this list must not grow either.
 */
export const LATER_INCIDENT_CODES = [
  'deployment-failed',
  'deployment-rolled-back',
  'disk-low',
  'errors-after-deployment',
  'many-errors',
  'memory-low',
  'unhealthy',
  'writes-lost',
] as const satisfies readonly Code[];

/** The codes of the record kind `further-incident`. A release skips those that it lacks, so new codes go here. */
const FURTHER_INCIDENT_CODES = [
  'clients-hidden',
  'data-outside-volumes',
  'data-set-aside',
  'edits-not-saved',
  'firewall-bypassed',
  'indexes-wrong',
  'offsite-damaged',
  'old-containers-restarted',
  'protection-dropped',
  'redirect-loop',
  'settings-not-undone',
  'writes-refused',
] as const satisfies readonly Code[];

/** Every kind of incident. `docs/reference/incidents.md` describes each. */
export const INCIDENT_CODES = [...FIRST_INCIDENT_CODES, ...LATER_INCIDENT_CODES, ...FURTHER_INCIDENT_CODES] as const;

export type IncidentCode = (typeof INCIDENT_CODES)[number];

/** For each incident that prevents observation, the incidents that Idunn then cannot confirm as ended (I10). */
const HIDES: { readonly [code in IncidentCode]?: readonly IncidentCode[] } = {
  'admitted-unjudged': ['admitted-process-lost', 'presence-lapsed', 'process-down', 'replicas-missing'],
  'agent-silent': [
    'admitted-process-lost',
    'claim-unreadable',
    'fence-not-proven',
    'interpreter-changed',
    'lease-row-unexpected',
    'lease-row-unreadable',
    'presence-lapsed',
    'process-down',
    'pods-not-gone',
    'release-altered',
    'replicas-missing',
    'restarted-too-often',
    'unrecorded-process',
  ],
  'claim-unreadable': ['foreign-claim', 'lease-row-unexpected'],
  'lease-row-unreadable': ['lease-row-unexpected'],
};

/** The incidents whose end cannot be confirmed while these causes last. */
export const hiddenBy = (causes: Iterable<IncidentCode>): ReadonlySet<IncidentCode> =>
  new Set([...causes].flatMap((code) => HIDES[code] ?? []));

/** These incidents stay open during a restart, because continuity reports nothing then and the restart may fail. */
export const HIDDEN_BY_RESTART: readonly IncidentCode[] = [
  'admitted-process-lost',
  'memory-low',
  'restarted-too-often',
];

/**
 * The incidents whose causes come and go by themselves. Any other incident returns only because a person did something,
 * so each return is worth reporting.
 */
const MAY_FLAP: ReadonlySet<IncidentCode> = new Set([
  'admitted-process-lost',
  'admitted-unjudged',
  'agent-silent',
  'attendant-unreachable',
  'backup-failed',
  'claim-unreadable',
  'disk-full',
  'disk-low',
  'engine-fault',
  'exchange-faults-repeated',
  'file-server-unreachable',
  'job-failed',
  'lease-row-unreadable',
  'many-errors',
  'memory-low',
  'observer-unreachable',
  'offsite-failed',
  'presence-lapsed',
  'proxy-lagging',
  'proxy-unreachable',
  'region-trouble',
  'replicas-missing',
  'restart-overdue',
  'router-unreachable',
  'unhealthy',
  'verdict-missing',
  'writes-refused',
]);

/**
 * How many times in a row an incident must open to count as flapping. Incidents about crashes need fewer openings,
 * because the process has already crashed several times when they open.
 */
export function openingsUntilFlapping(code: IncidentCode): number {
  if (code === 'restarted-too-often') return 1;
  if (code === 'process-down') return 2;
  return MAY_FLAP.has(code) ? 3 : Number.POSITIVE_INFINITY;
}

const OUTAGES: readonly IncidentCode[] = [
  'admitted-process-lost',
  'agent-silent',
  'errors-after-deployment',
  'lease-row-unreadable',
  'many-errors',
  'presence-lapsed',
  'process-down',
  'restart-overdue',
  'restarted-too-often',
  'router-unreachable',
  'state-gone',
  'unhealthy',
  'writes-refused',
];

const EXPLAINED_BY: { readonly [code in IncidentCode]?: readonly IncidentCode[] } = {
  'deployment-failed': ['operator-required', 'rollout-aborted'],
  'disk-low': ['disk-full'],
  'errors-after-deployment': ['many-errors', 'unhealthy'],
  'many-errors': OUTAGES,
  'presence-lapsed': ['errors-after-deployment', 'many-errors', 'unhealthy', 'writes-refused'],
  unhealthy: [...OUTAGES, 'replicas-missing'],
};

/**
 * The incidents of which `code` is only a symptom. While one of them is open, no incident with `code` opens, so that
 * one cause gives one incident.
 */
export const explainedBy = (code: IncidentCode): readonly IncidentCode[] =>
  (EXPLAINED_BY[code] ?? []).filter((other) => other !== code);
