// Where on the page a notice leads.
import type { IncidentCode } from '@idunn/authority';
import { OBSERVER } from '@idunn/client';

export interface PagePlace {
  readonly path: string;
  /** The name of its tab or view. */
  readonly label: string;
  readonly service?: string;
}

const TABS = {
  overview: 'Overview',
  timeline: 'Timeline',
  log: 'Logs',
  backups: 'Backups',
  domains: 'Domains & password',
} as const;

/** The tab to which each incident links. Any other incident of a service links to its overview. */
const TAB_OF: Readonly<Record<string, keyof typeof TABS>> = {
  'admitted-process-lost': 'log',
  'backup-binding-invalid': 'backups',
  'backup-failed': 'backups',
  'backup-overdue': 'backups',
  'backup-unrestorable': 'backups',
  'certificate-order-failed': 'domains',
  'deployment-failed': 'timeline',
  'deployment-rolled-back': 'timeline',
  'errors-after-deployment': 'log',
  'job-failed': 'log',
  'many-errors': 'log',
  'offsite-damaged': 'backups',
  'offsite-failed': 'backups',
  'offsite-overdue': 'backups',
  'operator-required': 'timeline',
  'presence-lapsed': 'log',
  'process-down': 'log',
  'restarted-too-often': 'log',
  'restore-unfinished': 'backups',
  'rollout-aborted': 'timeline',
  'route-certificate-expiring': 'domains',
  'route-certificate-unusable': 'domains',
  'state-gone': 'backups',
  unhealthy: 'log',
} satisfies Partial<Record<IncidentCode, keyof typeof TABS>>;

const OF_MACHINES: ReadonlySet<string> = new Set<IncidentCode>([
  'agent-silent',
  'disk-full',
  'disk-low',
  'memory-low',
  'region-trouble',
]);

/** The user's service that a target stands for; `null` for the server and Idunn's own parts. */
export const serviceOfTarget = (target: string): string | null =>
  target.startsWith('_') || target === OBSERVER ? null : target.replace(/~\d+$/, '');

export const tabPlace = (service: string, tab: keyof typeof TABS): PagePlace => ({
  path: `/services/${encodeURIComponent(service)}?tab=${tab}`,
  label: TABS[tab],
  service,
});

export const deploymentPlace = (service: string, transaction: string): PagePlace => ({
  path: `/services/${encodeURIComponent(service)}?transaction=${transaction}`,
  label: TABS.timeline,
  service,
});

export function incidentPlace(about: { target: string; code: string; transaction?: string }): PagePlace {
  const { target, code, transaction } = about;
  // The subject of a region's trouble may be a machine, or a service that runs on another.
  const service = code === 'region-trouble' ? null : serviceOfTarget(target);
  if (service !== null) {
    return transaction ? deploymentPlace(service, transaction) : tabPlace(service, TAB_OF[code] ?? 'overview');
  }
  return OF_MACHINES.has(code) ? { path: '/machines', label: 'Machines' } : { path: '/incidents', label: 'Incidents' };
}

/**
 * How a reader gets to a view of the dashboard: by its URL, or by a command if the dashboard has no domain. Neither
 * logs in.
 */
export type NoticeLink = { readonly url: string } | { readonly howToOpen: string };

export function linkTo({ path, label, service }: PagePlace, origin: string | null): NoticeLink {
  if (origin !== null) return { url: origin + path };
  return { howToOpen: `To see it, run “idunn open${service ? ` ${service}` : ''}” and choose ${label}.` };
}
