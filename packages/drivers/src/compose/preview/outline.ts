// Extracts from a preview's Compose model the facts that go into its plan. Pure.

import type { ProjectOutline } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ProjectOrder } from '@idunn/release';
import type { TrackedAt } from '../read/grants/findings.ts';
import type { InspectedProject } from '../read/inspect.ts';
import { judgeFor, outlineOf, websiteOf } from '../read/outline.ts';
import { PREVIEW_GRANTS, withoutGrants } from './model.ts';

/** The limits on the list of withheld grants. An untrusted branch writes these texts, and records store them. */
const WITHHELD_LIMIT = { grants: 64, characters: 200 } as const;

export function outlinePreview(
  asked: ProjectOrder,
  inspection: InspectedProject,
  trackedAt: TrackedAt,
): Outcome<ProjectOutline> {
  const { model: written, required } = inspection;
  if (written === null) {
    const remedy = 'Give each a test value under [previews.environment] in the binding of production.';
    return refused(refusal('compose-invalid', `The preview has no value for ${required.join(', ')}.`, { remedy }));
  }
  // Choose the website first, because its port is found from the published ports, which are removed below.
  const website = websiteOf(asked, written);
  if (!website.ok) return website;
  // A branch may be older than a website's service. That website then answers 503, and the others work.
  const websites = Object.entries(asked.websites ?? {}).filter(([, { service }]) => service in written.services);
  const order = {
    ...asked,
    ...(asked.websites && { websites: Object.fromEntries(websites) }),
    website: website.value,
    grants: PREVIEW_GRANTS,
  };
  const model = withoutGrants(written);
  const { missing } = judgeFor(order, model, website.value, trackedAt);
  if (missing.length > 0) {
    const reason = `A preview gets nothing of the server, but ${missing.map(({ because }) => because).join('; ')}.`;
    const remedy = 'Take that out of the branch’s compose file, and build only from the repository’s files.';
    return refused(refusal('compose-not-granted', reason, { remedy }));
  }
  const outline = outlineOf(order, { ...inspection, model }, trackedAt);
  if (!outline.ok) return outline;
  const withheld = judgeFor(order, written, website.value, trackedAt)
    .missing.slice(0, WITHHELD_LIMIT.grants)
    .map(({ grant }) => grant.slice(0, WITHHELD_LIMIT.characters).toWellFormed());
  const changes = [
    ...outline.value.contract.changes,
    'In a preview, each service has one container, without the machine’s root, on one network that leads nowhere.',
  ];
  return ok({ ...outline.value, contract: { ...outline.value.contract, grants: [], changes, withheld } });
}
