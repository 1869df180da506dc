import type { Binding } from '@idunn/config';
import { kindOfConsent } from '@idunn/kernel';

/**
 * Whether a consent excludes from a project's backups what none of its grants lets it write. Operators give that
 * consent unasked, so no repeated question would show a typing error.
 */
export function namesNoStorage(consent: string, { compose }: Pick<Binding, 'compose'>): boolean {
  if (compose === undefined || kindOfConsent(consent) !== 'no-backup') return false;
  const name = consent.slice('no-backup:'.length);
  const fitting = [`host-path:${name}`, `external-volume:${name}`, `volume-mount:${name}`, `volume-${name}`];
  // Only Docker knows the volumes that another container lends.
  return !compose.grants.some((grant) => fitting.includes(grant) || grant.startsWith('container:'));
}
