import type { DashboardDomainRequest } from '@idunn/client';
import { afterOrder } from '../certificates/certificate.ts';
import { issuedLine } from '../certificates/render.ts';
import { type CommonOptions, openContext, refuse } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { agrees } from '../render/confirm.ts';
import { printJson, printLines } from '../render/print.ts';
import { renderRefusal } from '../render/refusal.ts';

/** `idunn dashboard domain`. Without a request it only shows the domain. */
export async function dashboardDomain(
  environment: Environment,
  request: DashboardDomainRequest | null,
  options: CommonOptions,
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { client, json, style } = opened.value;
  const say = (...lines: readonly string[]): void => printLines(environment.out, json ? [] : lines);
  let answer = await (request === null ? client.dashboardDomain() : client.setDashboardDomain(request));
  if (request && !answer.ok && answer.refusal.code === 'acme-not-configured' && !json && !request.agreeToTerms) {
    const hasAgreed = await agrees(environment, `${answer.refusal.reason} Do you agree?`);
    if (hasAgreed) answer = await client.setDashboardDomain({ ...request, agreeToTerms: true });
  }
  if (!answer.ok) return refuse(environment, json, answer.refusal);

  const { url, dns, problem } = answer.value;
  let { certificate } = answer.value;
  say(dns ?? 'The dashboard has no domain. To reach it, run idunn open.');
  if (certificate?.ordering) {
    say(`Waiting for a certificate for ${certificate.name}…`);
    const ended = await afterOrder(opened.value, certificate, undefined, Number.POSITIVE_INFINITY);
    if (!ended.ok) return refuse(environment, json, ended.refusal);
    certificate = ended.value;
  }

  if (json) printJson(environment, { ...answer.value, certificate });
  if (problem === null && certificate?.valid) {
    say(issuedLine(certificate, style), `The dashboard is at ${url}`);
    const people = await client.people();
    const lockedOut = people.ok
      ? people.value.people.filter((one) => !one.passkeys && !one.invitedUntil && !one.sso)
      : [];
    say(...lockedOut.map(({ name }) => `${name} has no passkey for it. Run: idunn people link "${name}"`));
    const sso = await client.sso();
    if (sso.ok && sso.value.provider) say(`Single sign-on needs this redirect URI: ${sso.value.redirectUri}`);
    else if (people.ok && people.value.people.length === 0) say('Next: idunn people invite YOUR-NAME --role admin');
    return EXIT.done;
  }
  const why = problem ?? certificate?.failure;
  if (why) say(...renderRefusal(why, style));
  if (url !== null) say(`${url} does not work yet. Idunn keeps trying, and idunn open works meanwhile.`);
  return url === null && !why ? EXIT.done : EXIT.failed;
}
