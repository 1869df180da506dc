// The lines of `doctor` on what a server in production should have. They are never `bad`: somebody who only tries Idunn
// out needs none of it.

import type { DoctorCheck } from '@idunn/client';
import { websiteProtection } from '@idunn/client/words';
import { type Binding, boundWebsites, type Fleet, isStaticBinding } from '@idunn/config';
import { addressesAt } from '../apps/domains/address.ts';
import { runtimeSettingsOf } from '../apps/settings/runtime.ts';
import { backupSettings, scheduledSettings } from '../data/backups/settings.ts';
import { isOffsite } from '../data/offsite/settings.ts';

const NAMES_LIMIT = 8;
const OF_A_SERVICE: ReadonlySet<string> = new Set([
  'unhealthy',
  'many-errors',
  'errors-after-deployment',
  'process-down',
  'restarted-too-often',
  'writes-refused',
]);

const named = (all: readonly string[]): string =>
  all.slice(0, NAMES_LIMIT).join(', ') + (all.length > NAMES_LIMIT ? ` and ${all.length - NAMES_LIMIT} more` : '');
const good = (check: string, detail: string): DoctorCheck => ({ check, verdict: 'good', detail, remedy: null });
const note = (check: string, detail: string, remedy: string): DoctorCheck => ({
  check,
  verdict: 'note',
  detail,
  remedy,
});

export function productionChecks(
  fleet: Fleet,
  incidents: readonly Readonly<Record<'code' | 'subject' | 'detail' | 'remedy', string>>[],
): DoctorCheck[] {
  const bindings = [...fleet.bindings.values()].flatMap(({ binding }) =>
    (binding.preview_of ?? binding.staging_of) ? [] : binding,
  );
  // A server's data is in the backups of its app.
  const stateful = bindings.filter(({ state, source }) => state !== undefined && source.server === undefined);

  /** A setting counts only while no incident says that it does not work. */
  const unlessFailing = (check: string, prefix: string, detail: string): DoctorCheck => {
    const open = incidents.find(({ code }) => code.startsWith(prefix));
    return open === undefined ? good(check, detail) : note(check, open.detail, open.remedy);
  };

  function backups(check: string): DoctorCheck {
    const lacking = stateful
      .filter((one) => scheduledSettings(backupSettings(one.target, one), fleet, one.target).schedule === null)
      .map(({ target }) => target);
    const [first] = lacking;
    if (stateful.length === 0) return good(check, 'no service declares data to back up');
    if (first === undefined) return unlessFailing(check, 'backup-', 'scheduled for every service with data');
    const remedy = `Run idunn backup ${first}, and take backup_schedule = false out of [state] with idunn edit.`;
    return note(check, `none is scheduled for ${named(lacking)}`, remedy);
  }

  function offsite(check: string): DoctorCheck {
    if (fleet.offsite === undefined) {
      return note(
        check,
        'none: if this disk is lost, so are its backups and secrets',
        'Run idunn offsite init s3://BUCKET.',
      );
    }
    const lacking = stateful.map(({ target }) => target).filter((target) => !isOffsite(fleet, target));
    if (lacking.length === 0) return unlessFailing(check, 'offsite-', 'set up for the fleet and all data');
    return note(check, `none of ${named(lacking)}`, 'Run idunn offsite list, which says why.');
  }

  function limits(check: string): DoctorCheck {
    const lacking = bindings.filter((one) => !isStaticBinding(one) && !runtimeSettingsOf(one).hasLimits(one));
    const [first] = lacking;
    if (first === undefined) return good(check, 'no service lacks one');
    const detail = `none for ${named(lacking.map(({ target }) => target))}: one leak can take all memory`;
    return note(check, detail, runtimeSettingsOf(first).howToLimit(first.target));
  }

  const failing = incidents.filter(({ code }) => OF_A_SERVICE.has(code));
  return [
    ...failing.map(({ subject, detail }) => note('services', `${subject}: ${detail}`, `Run idunn status ${subject}.`)),
    backups('backups'),
    offsite('off-site backups'),
    limits('memory limits'),
    ...bindings.flatMap(websiteChecks),
  ];
}

/** Lists who can reach each website of a service that has several, so that an open admin tool catches the eye. */
function websiteChecks(binding: Binding): DoctorCheck[] {
  const websites = boundWebsites(binding);
  if (websites.length < 2) return [];
  return websites.map((website) => {
    const { to = website.name, password, login, allow = null } = website;
    const protection = websiteProtection({ hasPassword: password !== undefined, hasLogin: login !== undefined, allow });
    return good('websites', `${binding.target}: ${named([...addressesAt(website).keys()])} to ${to}; ${protection}`);
  });
}
