import { bareLine } from '@idunn/kernel/text';
import type { AttendedProbe, LoadedActivation } from '@idunn/workload/attending';

/**
 * A probe command runs in the program's own environment. The launch document holds only the names of the secrets, so
 * this adds their values (F30).
 */
export function withSecrets(probe: AttendedProbe, { secrets }: LoadedActivation): AttendedProbe {
  if (probe.kind !== 'command' || probe.secretVariables === undefined) return probe;
  const environment = { ...probe.environment };
  for (const [variable, name] of Object.entries(probe.secretVariables)) {
    environment[variable] = bareLine(Buffer.from(secrets.value(name))).toString();
  }
  return { ...probe, environment };
}
