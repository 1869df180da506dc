import type { InspectionOrders } from '@idunn/authority';
import { credentialMask } from '../../runtime/rehearsal/start/credential-mask.ts';

interface Redacting {
  readonly project: { redact(text: string): string };
}

/** Makes the project's `redact` hide the requests' credentials too, because its containers may print them (S1). */
export function hidingCredentials<T extends Redacting>(start: T, requests: InspectionOrders['requests']): T {
  const { project } = start;
  const mask = credentialMask(requests);
  return mask === null
    ? start
    : { ...start, project: { ...project, redact: (text: string) => mask(project.redact(text)) } };
}
