// Turns history entries into the titles and details that the timeline shows.
import { restoreSourceOf } from '@idunn/kernel/messages';
import type { HistoryEntryAnswer, TransactionResultAnswer } from '@idunn/schemas';
import { abridged, bytes, errorLineOf, hasInternalTerm, incidentTitle, plural, span, withoutIds } from '../format.ts';
import { bodyOf, type Happening, isWithdrawal, objectIn, text } from '../happenings.ts';
import { replayIn, wentWell } from '../steps/step-text.ts';

export interface Description {
  readonly title: string;
  readonly tone: 'good' | 'warn' | 'bad' | 'running' | 'plain';
  /** What was checked, or after a failure the app's own error. */
  readonly detail?: string | undefined;
  readonly transaction?: string;
  /** The kind of an operation's request, such as `up` or `restore`. */
  readonly operation?: string;
  readonly commit?: string | undefined;
  /** When a deployment or rollback went live. */
  readonly liveAtMs?: number;
  /** True if the operation deploys the commit that was already live, so that only settings change. */
  readonly isOfSettings?: boolean;
  /** The file of a backup. */
  readonly backup?: string;
}

/** Titles by the kind of an entry. `{name}` is a field of its body. */
const TITLES: Readonly<Record<string, string>> = {
  'variable.created': 'Set the variable {name}',
  'variable.changed': 'Changed the variable {name}',
  'variable.removed': 'Removed the variable {name}',
  'secret.set': 'Set the secret {name}',
  'secret.removed': 'Removed the secret {name}',
  'look.discarded': 'Discarded the version that waited for a look',
  'maintenance.on': 'Turned maintenance on',
  'maintenance.off': 'Turned maintenance off',
  'freeze.engaged': 'Froze deployments',
  'freeze.cleared': 'Allowed deployments again',
  'hold.engaged': 'Put restarts on hold',
  'hold.cleared': 'Allowed restarts again',
  'binding.granted': 'Added the service',
  'project.added': 'Added the Compose project',
  'project.edited': 'Edited the compose file',
  'catalogue.added': 'Added the catalogue {name}',
  'catalogue.removed': 'Removed the catalogue {name}',
  'template.updated': 'Took the new template of {app}',
  'template.revealed': 'Looked at the generated login',
  'project.granted': 'Allowed {grant}',
  'binding.deleted': 'Deleted the service',
  'binding.failed': 'Could not add the service',
  'server.changed': 'Changed the version or port',
  'move.done': 'Moved from {from} to {to}',
  'move.failed': 'The move from {from} to {to} failed',
  'binding.corrected': 'Corrected the settings',
  'port.opened': 'Opened port {port} to other computers',
  'port.closed': 'Closed port {port} to other computers',
  'server.added': 'Added the database {name}',
  'preview.added': 'Asked for a preview of {branch}',
  'preview.reset': 'Reset the preview of {branch}',
  'preview.removed': 'Removed the preview of {branch}',
  'backup.opened': 'Opened a copy of a backup',
  'backup.downloaded': 'Downloaded a backup',
  'backup.path-copied': 'Copied files out of a backup',
  'backup.upload-deleted': 'Deleted an uploaded backup',
  'backup.uploaded': 'Uploaded a backup',
  'database.password-shown': 'Looked at the password of {name}',
  'certificate.asked': 'Ordered a certificate for {name}',
  'release.admitted': 'Allowed a build again',
  'person.invited': 'Invited {name} as {role}',
  'person.changed': 'Changed the access of {name}',
  'person.link-made': 'Made a new link for {name}',
  'person.link-ended': 'Withdrew the link of {name}',
  'person.reset': 'Deleted the passkeys of {name}',
  'person.passkey-added': 'Created a passkey',
  'person.removed': 'Removed {name}',
  'person.joined': 'Joined by single sign-on as {role}',
  'person.account-linked': 'Accepted the invitation by single sign-on',
  'person.left': 'Ended the access of {name}, whose groups give no role',
  'person.allowed': 'Allowed {name} to log in again',
  'dashboard.sso-set': 'Saved single sign-on with {name}',
  'dashboard.sso-removed': 'Turned off single sign-on with {name}',
  'dashboard.domain-set': 'Put the dashboard on {name}',
  'dashboard.domain-removed': 'Took the dashboard off {name}',
  'settings.undone': 'Put the settings back, because their deployment failed',
  'settings.changed': 'Changed the settings: {name}',
  'offsite.set': 'Set the bucket for off-site backups to {name}',
  'link.added': 'Linked to {name}',
  'link.removed': 'Removed the link {name}',
  'network.shared': 'Shared the network {name}',
  'tenant.left': 'Took the service from the tenant {name}',
  'consent.given': 'Accepted {consent}',
  'domain.added': 'Added the domain {name}',
  'domain.removed': 'Removed the domain {name}',
  'job.added': 'Added the job {job}',
  'job.changed': 'Changed the job {job}',
  'job.removed': 'Removed the job {job}',
  'password.set': 'Put a password in front of the service',
  'password.removed': 'Removed the password',
  'login.required': 'Made visitors log in',
  'login.removed': 'Removed the visitors’ login',
  'allow.set': 'Limited the addresses that may visit',
  'allow.removed': 'Let every address visit again',
  'channel.added': 'Added notifications to {name}',
  'channel.removed': 'Removed notifications to {name}',
  'session.opened': 'Logged in',
};

/** For each kind of request: its noun, and its title while it runs and once it is done. */
const OPERATIONS: Readonly<Record<string, readonly [string, string, string]>> = {
  deploy: ['Deployment', 'Deploying', 'Deployed'],
  settings: ['Change of settings', 'Applying the settings to', 'Applied the settings to'],
  rollback: ['Rollback', 'Rolling back to', 'Rolled back to'],
  restart: ['Restart', 'Restarting', 'Restarted'],
  restore: ['Restore', 'Restoring a backup', 'Restored a backup'],
  down: ['Stop', 'Stopping', 'Stopped'],
  remove: ['Removal', 'Removing', 'Removed'],
  scale: ['Scaling', 'Scaling', 'Scaled'],
  arrive: ['Move', 'Moving here', 'Moved here'],
  leave: ['Move', 'Moving away', 'Moved away'],
};
const OPERATION_ALIASES: Readonly<Record<string, string>> = { up: 'deploy', takeover: 'deploy', continuity: 'restart' };
const FAILURES: Readonly<Record<string, string>> = {
  rejected: 'refused',
  cancelled: 'cancelled',
  'rolled-back': 'failed and was undone',
  'operator-required': 'is stuck',
};
const TEST_RESTORES: Readonly<Record<string, Description>> = {
  verified: { title: 'Test restore: the app started on it', tone: 'good' },
  loaded: { title: 'Test restore: the data loaded', tone: 'plain' },
  failed: { title: 'Test restore: it failed', tone: 'bad' },
};

const capitalize = (words: string): string => words.charAt(0).toUpperCase() + words.slice(1);

export function operationTitle(kind: string, result: TransactionResultAnswer | null): Description {
  const [noun = capitalize(kind), doing = noun, done = noun] = OPERATIONS[OPERATION_ALIASES[kind] ?? kind] ?? [];
  if (result === null) return { title: doing, tone: 'running' };
  const { outcome, refusal } = result;
  if (outcome === 'unchanged') return { title: `${noun} changed nothing`, tone: 'plain' };
  if (outcome === 'done' && ['up', 'deploy', 'settings'].includes(kind))
    return { title: 'Prepared for a look', tone: 'plain' };
  if (wentWell(outcome)) return { title: done, tone: 'good' };
  const failureText = refusal?.code.includes('rehearsal')
    ? 'stopped in the rehearsal'
    : (FAILURES[outcome] ?? 'failed');
  return { title: `${noun} ${failureText}`, tone: outcome === 'cancelled' ? 'plain' : 'bad' };
}

const BAD_ENDINGS: ReadonlySet<string> = new Set(['failed', 'timed-out', 'broken', 'loss']);

/** The result that a history entry reports: its outcome, its verdict, or else the last word of its kind. */
function endingOf(entry: HistoryEntryAnswer): string {
  const { outcome, decision } = bodyOf(entry);
  return text(outcome) || text(objectIn(decision)['verdict']) || entry.kind.replace(/.*[.-]/, '');
}

/** Describes one happening for the timeline. `group` has all its history entries, newest first. */
export function describe(
  first: HistoryEntryAnswer,
  group: readonly HistoryEntryAnswer[],
  happening: Happening,
): Description {
  const { what, transaction } = happening;
  // An outcome may end with a refusal's code. Drop that code if it contains an internal term.
  const outcome = happening.outcome.replace(/: [a-z-]+$/, (code) => (hasInternalTerm(code) ? '' : code));
  const body = bodyOf(first);
  if (isWithdrawal(body['request']))
    return { title: `Asked to ${what.replace(/^rollout (\w+)/, '$1 the rollout')}`, tone: 'plain' };
  if (transaction !== null) return { ...describeOperation(first, group), transaction };

  const ending = endingOf(group[0] ?? first);
  const tone = BAD_ENDINGS.has(ending) ? 'bad' : 'plain';
  switch (first.kind) {
    case 'backup.taken':
      return {
        title: 'Backed up',
        tone,
        detail: text(body['bytes']) && bytes(Number(body['bytes'])),
        backup: text(body['file']),
      };
    case 'backup-trial.ended':
      return {
        title: 'Test restore: it could not run',
        tone: 'warn',
        ...TEST_RESTORES[ending],
        detail: text(body['because']),
      };
    case 'job.asked':
    case 'job.ended':
      return {
        title: `${ending === 'asked' || ending === 'skipped' ? 'Asked for' : 'Ran'} the ${what}`,
        tone,
        detail: ending === 'asked' ? '' : outcome,
      };
    case 'exec.started':
      if (body['onPage'] === true) {
        const isRefused = bodyOf(group[0] ?? first)['outcome'] === 'refused';
        return isRefused
          ? { title: `Could not open a ${what}`, tone }
          : { title: `Opened a ${what}`, tone, detail: outcome };
      }
      return {
        title: what.replace(/^exec --container (\S+)/, 'In $1, ran').replace(/^exec/, 'Ran'),
        tone,
        detail: outcome,
      };
    case 'incident.opened': {
      const title = `Incident: ${incidentTitle(text(body['code']))}`;
      // Prefer the newest entry's detail, because an incident that proved wrong closes with a different one.
      const detail = abridged(withoutIds(text(bodyOf(group[0] ?? first)['detail'] ?? body['detail'])));
      if (ending === 'opened') return { title, tone: 'bad', detail };
      return { title, tone: 'warn', detail: `over after ${span((group[0] ?? first).atMs - first.atMs)}: ${detail}` };
    }
    default: {
      const title = TITLES[first.kind]?.replaceAll(/\{(\w+)\}/g, (_, field: string) => text(body[field])).trim();
      return { title: title ?? capitalize(`${what}: ${outcome}`), tone };
    }
  }
}

function describeOperation(first: HistoryEntryAnswer, group: readonly HistoryEntryAnswer[]): Description {
  const { kind = 'restart', replicas, file, noCache, artifacts, newState, images } = objectIn(bodyOf(first)['request']);
  const outcomeEntry = group.find((entry) => entry.kind === 'transaction.outcome');
  const result = (outcomeEntry?.body ?? null) as TransactionResultAnswer | null;
  const hasSucceeded = result !== null && wentWell(result.outcome);

  // After a failure, read only the phases. The outcome names the commit that still serves, not the failed one.
  const bodies = group.filter((entry) => hasSucceeded || entry.kind === 'transaction.phase').map(bodyOf);
  const deploysCommit = kind === 'up' || kind === 'rollback' || kind === 'takeover';
  const commit = deploysCommit
    ? bodies.map((body) => text(body['revision'] ?? body['commit'])).findLast(Boolean)
    : undefined;

  const isOfSettings =
    kind === 'up' && !noCache && !artifacts && !newState && !images && bodies.some((body) => body['isLive'] === true);
  const source = restoreSourceOf(text(file));
  const { title, tone } = operationTitle(isOfSettings ? 'settings' : text(kind), result);
  const heading = {
    title: source.path === undefined ? title : `${title} (only ${source.path})`,
    tone,
    operation: text(kind),
    commit,
    isOfSettings,
  };
  if (outcomeEntry === undefined || result === null) return heading;
  const { refusal, requests, outcome } = result;
  if (refusal) return { ...heading, detail: errorLineOf(refusal) ?? abridged(withoutIds(refusal.reason)) };

  const replay = replayIn(bodies.map((body) => text(body['note'])));
  // Counting begins at the switch, and misses earlier failures. So an automatic restart shows its counts only if they
  // include a failure.
  const isCounted = requests.measured !== false && (first.kind === 'command.accepted' || requests.failed > 0);
  const { held, failed } = isCounted ? requests : { held: 0, failed: 0 };
  const replayFailures = replay?.failed ? `, of which ${replay.failed} failed` : '';

  const facts = [
    file !== undefined && `from ${source.file.split('/').at(-1)}`,
    replicas !== undefined && `to ${plural(Number(replicas), 'replica')}`,
    replay && `rehearsed with ${plural(replay.tried, 'real request')}${replayFailures}`,
    held + failed > 0 && `at the switch ${replay ? held : plural(held, 'request')} waited, ${failed || 'none'} failed`,
  ];
  return {
    ...heading,
    ...(failed + (replay?.failed ?? 0) > 0 && { tone: 'warn' }),
    ...(deploysCommit && outcome === 'admitted' && { liveAtMs: outcomeEntry.atMs }),
    detail: facts.filter(Boolean).join('; '),
  };
}
