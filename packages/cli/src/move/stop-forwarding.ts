import { openContext, refuse } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { printJson, printLines } from '../render/print.ts';

/** `idunn move SERVICE --stop-forwarding`. */
export async function stopForwarding(
  environment: Environment,
  service: string,
  machine: string | null,
  options: Parameters<typeof openContext>[1],
): Promise<number> {
  const json = options.json ?? false;
  if (machine !== null) {
    const remedy = `Run idunn move ${service} --stop-forwarding, or add --no-forward to a move.`;
    return refuse(environment, json, { code: 'request-invalid', reason: '--stop-forwarding moves nothing.', remedy });
  }
  const opened = await openContext(environment, options);
  const ended = opened.ok ? await opened.value.client.stopForwarding(service, {}) : opened;
  if (!ended.ok) return refuse(environment, json, ended.refusal);
  const lines = ended.value.machines.map((name) => `${name} no longer forwards the requests of ${service}.`);
  if (json) printJson(environment, ended.value);
  else printLines(environment.out, lines.length > 0 ? lines : [`No machine forwards the requests of ${service}.`]);
  return EXIT.done;
}
