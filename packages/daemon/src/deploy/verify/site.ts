import type { SiteFlip, SitePort, StaticView } from '@idunn/authority';
import type { StaticPlan } from '@idunn/config';
import type { AuditCheck } from '@idunn/release';

/** Checks how a static site is served: its directory, its symlink and its route. */
export async function siteChecks(
  port: Pick<SitePort, 'check'>,
  { flip, plan, view }: { readonly flip: SiteFlip; readonly plan: StaticPlan; readonly view: StaticView },
  signal: AbortSignal,
): Promise<AuditCheck[]> {
  const { directory: id, release, carried } = flip;
  const checked = await port.check({ id, plan, release }, signal);
  const checkLeadsToRelease = (check: string, { state, directory }: StaticView['linked']): AuditCheck => ({
    check,
    verdict: state === 'unknown' ? 'unknown' : directory === id ? 'ok' : 'differs',
    detail: state === 'unknown' ? 'it cannot be read; see idunn status' : `it leads to ${directory ?? 'no release'}`,
  });
  const linkChecks = [
    checkLeadsToRelease('link', view.linked),
    ...(view.served === null ? [] : [checkLeadsToRelease('route', view.served)]),
  ];
  if (!checked.ok) {
    const { code, reason } = checked.refusal;
    return [
      { check: 'directory', verdict: code === 'site-directory-altered' ? 'differs' : 'unknown', detail: reason },
      ...linkChecks,
    ];
  }
  // The carried file is not part of the sealed release, so a change to its source is not a mismatch.
  const changed = checked.value.carry === carried ? '' : '; the site file has changed since, and idunn up carries it';
  return [{ check: 'directory', verdict: 'ok', detail: `${id} holds the files of the build${changed}` }, ...linkChecks];
}
