import type { Answer, ChangeDomainsRequest, RouteChange } from '@idunn/client';
import { acceptFlags, questionsOf } from '@idunn/kernel';
import { awaitCertificates } from '../certificates/certificate.ts';
import { withConsent } from '../certificates/terms.ts';
import { type CommonOptions, type Context, refuse, show } from '../context.ts';
import { printUrls } from '../deploy/urls.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT, exitOfOutcome } from '../exit.ts';
import { closeCheckpoint } from '../follow/checkpoint.ts';
import { type FollowOptions, followTransaction } from '../follow/follow.ts';
import { plain } from '../keys/authorize.ts';
import { printLines } from '../render/print.ts';
import { inFleet, valueOf } from '../secrets/secret.ts';
import { renderDomains, renderRouteChange } from './render.ts';

interface ChangeOptions extends CommonOptions, FollowOptions, Pick<ChangeDomainsRequest, 'redirect' | 'agreeToTerms'> {
  readonly restart: boolean;
  /** The visitors' user name. Only `password set` has this option, so without it the password is removed. */
  readonly user?: string;
  readonly website?: string;
}

const commonOf = ({ restart, reason }: ChangeOptions) => ({
  deploys: restart,
  ...(reason !== undefined && { reason }),
});

export const listDomains = (environment: Environment, target: string, options: CommonOptions): Promise<number> =>
  inFleet(environment, options, (context) =>
    show(context, context.client.domains(target), (list) => renderDomains(list, context.style)),
  );

export const changeDomains = (
  environment: Environment,
  target: string,
  names: ChangeDomainsRequest,
  options: ChangeOptions,
): Promise<number> =>
  inFleet(environment, options, async (context) =>
    follow(context, await saveDomains(context, target, names, options), options),
  );

/** Saves the change. If the fleet has not agreed to a certificate authority's terms yet, it asks the user first. */
export async function saveDomains(
  context: Context,
  target: string,
  names: ChangeDomainsRequest,
  options: ChangeOptions,
): Promise<Answer<RouteChange>> {
  const send = (agreeToTerms: boolean) =>
    context.client.changeDomains(target, {
      ...names,
      ...commonOf(options),
      redirect: options.redirect,
      agreeToTerms,
    });
  return withConsent(context, options.agreeToTerms, send);
}

export const changePassword = (environment: Environment, target: string, options: ChangeOptions): Promise<number> =>
  inFleet(environment, options, async (context) => {
    const [{ client, json }, { user, website }] = [context, options];
    let login = null;
    if (user !== undefined) {
      // Check first, so that the user does not type a password for an unreachable daemon or a misspelled service.
      const known = await client.certificates(target);
      if (!known.ok) return refuse(environment, json, known.refusal);
      const typed = await valueOf(environment, 'the password', {});
      if (!typed.ok) return refuse(environment, json, { ...plain(typed.refusal), remedy: 'Type it, or pipe it in.' });
      login = { user, password: typed.value.toString() };
    }
    const saved = await client.setPassword(target, { login, website, ...commonOf(options) });
    if (saved.ok || json || saved.refusal.code !== 'request-invalid') return follow(context, saved, options);
    const reason = saved.refusal.reason.replaceAll(/login\.\w+: /g, '');
    if (reason === saved.refusal.reason) return follow(context, saved, options);
    return refuse(environment, json, { ...saved.refusal, reason, detail: {}, remedy: 'Choose another one.' });
  });

/** `allow` is `null` to admit everybody. */
export const changeAllowed = (
  environment: Environment,
  target: string,
  allow: string[] | null,
  options: ChangeOptions,
): Promise<number> =>
  inFleet(environment, options, async (context) =>
    follow(
      context,
      await context.client.setAllowed(target, { allow, website: options.website, ...commonOf(options) }),
      options,
    ),
  );

export const changeLogin = (
  environment: Environment,
  target: string,
  { open = [], off, previews, ...options }: ChangeOptions & { open?: string[]; off?: true; previews?: true },
): Promise<number> =>
  inFleet(environment, options, async (context) => {
    const request = { login: off ? null : { open }, website: options.website, previews, ...commonOf(options) };
    const saved = context.client.setLogin(target, request);
    return previews ? show(context, saved, ({ notes }) => [...notes]) : follow(context, await saved, options);
  });

/** Follows the deployment that applies a saved change. */
export async function followSaved(
  context: Context,
  target: string,
  { transaction, checkpoint, ...up }: NonNullable<RouteChange['deployment']>,
  options: FollowOptions,
): Promise<number> {
  const taken = { request: { kind: 'up', target, ...up }, target, transaction } as const;
  let consents: readonly string[] = [];
  const onOutcome: FollowOptions['onOutcome'] = (event) => {
    consents = questionsOf(event.refusal).map(({ consent }) => consent);
    options.onOutcome?.(event);
  };
  const exit = exitOfOutcome(await followTransaction(context, taken, { ...options, onOutcome }));
  if (exit === EXIT.done || exit === EXIT.going) return exit;
  const isUndone = await closeCheckpoint(context, target, checkpoint, exit);
  const consent = `idunn up ${target} --ref ${up.ref} ${acceptFlags(consents)}`;
  printLines(context.environment.err, [
    ...(isUndone ? [] : [`The change is saved, but not live. The next up of ${target} tries it again.`]),
    ...(consents.length === 0 ? [] : [`This command takes no consent. First run: ${consent}`]),
  ]);
  return exit;
}

/** Prints the change, follows its deployment, and waits for the certificates if it adds a name. */
async function follow(context: Context, saved: Answer<RouteChange>, options: FollowOptions): Promise<number> {
  const { environment, style, json } = context;
  const shown = await show(context, Promise.resolve(saved), (change) => renderRouteChange(change, style));
  if (!saved.ok || saved.value.deployment === null) return shown;
  const { target, dns } = saved.value;
  const untilMs = environment.nowMs() + (options.timeout ?? Number.POSITIVE_INFINITY) * 1_000;
  const exit = await followSaved(context, target, saved.value.deployment, options);
  if (exit !== EXIT.done) return exit;
  const certified = dns.length === 0 ? exit : await awaitCertificates(context, target, untilMs);
  if (!json) await printUrls(context, [target]);
  return certified;
}
