// Closes the published ports that lead past the router to a website which is about to be protected.

import { type BindingDocument, type BindingWebsite, grantedPorts, listenAddresses } from '@idunn/config';
import { portsOf } from '@idunn/init';
import { surveyLive } from '../../apps/domains/destination.ts';
import { type DomainDeps, readLive } from '../../apps/domains/list.ts';
import { closedNote, grantOf, withoutGrant } from '../../apps/domains/published-ports.ts';

/**
 * Returns the binding's new text. A further website can have a grant that its user never chose for it, because the
 * first `up` publishes its port before it knows that the port answers HTTP. If the files cannot be read, the port stays
 * open, and the deployment warns of it.
 */
export async function closeBypasses(
  deps: DomainDeps,
  { binding, document }: BindingDocument,
  { key, to }: BindingWebsite,
): Promise<{ text: string; notes: string[] }> {
  let [text, grants] = [document.text, binding.compose?.grants ?? []];
  const notes: string[] = [];
  if (key === null || grantedPorts(grants).length === 0) return { text, notes };

  const survey = await surveyLive(deps, binding, (await readLive(deps, binding.target)).plan);
  const filePorts = survey.ok ? portsOf(survey.value.services) : [];
  const served = listenAddresses(binding).map(({ port }) => port);
  for (const { service, port, published } of filePorts) {
    if (published === null || `${service}:${port}` !== to) continue;
    const granted = grantOf(grants, published.port);
    // At another address, the same port may lead to another container, which would lose its grant too.
    const isShared = filePorts.filter((one) => one.published?.port === published.port).length > 1;
    if (granted === null || isShared || served.includes(published.port)) continue;
    ({ text, grants } = withoutGrant({ text, grants }, published.port));
    notes.push(closedNote(binding.target, to, granted));
  }
  return { text, notes };
}
