// Speaks OpenID Connect with the provider: the authorization code flow with PKCE, state and nonce.

import { createHash } from 'node:crypto';
import type { SsoLoginRequest, SsoStart } from '@idunn/client';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import * as oidc from 'openid-client';
import { CALLBACK_PATH, type ProviderRecord } from '../record.ts';
import type { ProviderLogin } from './admission.ts';
import { areGroupsElsewhere, claimsOfAccessToken, groupsIn, nameIn, type ProviderClaims } from './claims.ts';

const TIMEOUT_SECONDS = 10;
const DISCOVERY_PATH = '/.well-known/openid-configuration';
const CAUSE_LIMIT = 300;

/** Idunn as a client of the provider. */
export interface SsoClient extends Pick<ProviderRecord, 'issuer' | 'clientId'> {
  readonly secret: string;
  /** The dashboard's origin. */
  readonly origin: string;
}
type LoginClient = SsoClient & ProviderRecord;

const withoutSlash = (url: string): string => url.replace(/\/+$/, '');
const unusable = (reason: string, remedy: string): Outcome<never> =>
  refused(refusal('sso-provider-unusable', reason, { remedy }));
const failed = (error: unknown): Outcome<never> =>
  refused(refusal('login-sso-failed', `Single sign-on did not work: ${causeOf(error)}.`));

/** Reads the provider's metadata anew. Idunn keeps none, so a provider that was down leaves nothing to repair. */
async function discover({ issuer, clientId, secret }: SsoClient): Promise<oidc.Configuration> {
  const url = new URL(withoutSlash(issuer) + DISCOVERY_PATH);
  const execute = url.protocol === 'http:' ? [oidc.allowInsecureRequests] : [];
  return oidc.discovery(url, clientId, undefined, oidc.ClientSecretBasic(secret), {
    timeout: TIMEOUT_SECONDS,
    execute,
  });
}

/**
 * Calls the token endpoint with the method of authentication that works. A provider lists the methods of all its
 * clients, and may allow each only one. It checks the client before the code, so a refused call does not spend that.
 */
async function asClient<T>(
  withBasic: oidc.Configuration,
  { issuer, clientId, secret }: SsoClient,
  call: (configuration: oidc.Configuration) => Promise<T>,
): Promise<T> {
  const server = withBasic.serverMetadata();
  if (!server.token_endpoint_auth_methods_supported?.includes('client_secret_post')) return call(withBasic);
  // Providers disagree on how to decode the Basic header, so the body comes first.
  const withBody = new oidc.Configuration(server, clientId, undefined, oidc.ClientSecretPost(secret));
  withBody.timeout = TIMEOUT_SECONDS;
  if (issuer.startsWith('http:')) oidc.allowInsecureRequests(withBody);
  try {
    return await call(withBody);
  } catch (first) {
    if (!isClientRefused(first)) throw first;
    // If both are refused, the first answer says more. That to Basic is often only a challenge.
    return call(withBasic).catch((second: unknown) => Promise.reject(isClientRefused(second) ? first : second));
  }
}

async function connect(client: SsoClient): Promise<oidc.Configuration> {
  const configuration = await discover(client);
  const { issuer } = configuration.serverMetadata();
  if (issuer !== client.issuer) throw new Error(`the provider now calls itself ${issuer}, not ${client.issuer}`);
  return configuration;
}

/** Checks the issuer that an admin has typed, and the client's secret. Returns the issuer as the provider spells it. */
export async function checkProvider(typed: SsoClient): Promise<Outcome<string>> {
  const url = URL.parse(typed.issuer.includes('://') ? typed.issuer : `https://${typed.issuer}`);
  const isLoopback = /^(?:localhost|127(?:\.\d+){3}|\[::1\])$/.test(url?.hostname ?? '');
  if (url === null || !(url.protocol === 'https:' || (url.protocol === 'http:' && isLoopback))) {
    return unusable('The issuer is not an https URL.', 'Give a URL such as https://id.example.org/realms/main.');
  }
  const wanted = withoutSlash(url.origin + url.pathname.replace(DISCOVERY_PATH, ''));
  let configuration: oidc.Configuration;
  try {
    configuration = await discover({ ...typed, issuer: wanted });
  } catch (error) {
    const reason = `Idunn could not read ${wanted}${DISCOVERY_PATH}: ${causeOf(error)}.`;
    return unusable(reason, 'Check the issuer URL, and that this server can reach it.');
  }
  const { issuer } = configuration.serverMetadata();
  if (issuer.includes('{tenantid}')) {
    const remedy = 'Give https://login.microsoftonline.com/TENANT-ID/v2.0, with the ID of your directory.';
    return unusable(`${wanted} stands for every tenant of Microsoft.`, remedy);
  }
  if (withoutSlash(issuer) !== wanted) {
    const remedy = 'Give that URL as the issuer, or correct the provider’s own public address.';
    return unusable(`The provider at ${wanted} calls itself ${issuer.slice(0, CAUSE_LIMIT)}.`, remedy);
  }
  // A provider checks the client before the code, so a made-up code shows whether it accepts the secret.
  const grant = { code: 'idunn-check', redirect_uri: typed.origin + CALLBACK_PATH, code_verifier: 'x'.repeat(43) };
  const redeem = (one: oidc.Configuration) => oidc.genericGrantRequest(one, 'authorization_code', grant);
  const error = await asClient(configuration, { ...typed, issuer }, redeem).catch((why: unknown) => why);
  if (isOutage(error)) {
    const reason = `Idunn could not try the secret: ${causeOf(error)}.`;
    return unusable(reason, 'Try again when the provider is back. Nothing was saved.');
  }
  if (!isClientRefused(error)) return ok(issuer);
  const remedy = `Copy the client ID and secret again, and register ${grant.redirect_uri} as the redirect URI.`;
  return unusable(`The check of the client failed: ${causeOf(error)}.`, remedy);
}

/**
 * State, nonce and PKCE verifier follow from a secret that only the browser keeps. So strangers can fill no list with
 * their attempts, and a login survives a restart of the daemon.
 */
function checksOf({ issuer, clientId, origin }: SsoClient, attempt: string) {
  const derive = (purpose: string): string =>
    createHash('sha256')
      .update(JSON.stringify([purpose, attempt, issuer, clientId, origin]))
      .digest('base64url');
  return { expectedState: derive('state'), expectedNonce: derive('nonce'), pkceCodeVerifier: derive('verifier') };
}

export async function startLogin(client: LoginClient, attempt: string): Promise<Outcome<SsoStart>> {
  const { expectedState: state, expectedNonce: nonce, pkceCodeVerifier } = checksOf(client, attempt);
  try {
    const configuration = await connect(client);
    // Some providers send groups only for this scope, and others refuse a scope that they do not know.
    const asksGroups = client.groups.length > 0 && configuration.serverMetadata().scopes_supported?.includes('groups');
    const usual = ['profile', 'email', ...(asksGroups ? ['groups'] : [])];
    const url = oidc.buildAuthorizationUrl(configuration, {
      redirect_uri: client.origin + CALLBACK_PATH,
      scope: [...new Set(['openid', ...(client.scopes.length > 0 ? client.scopes : usual)])].join(' '),
      state,
      nonce,
      code_challenge: await oidc.calculatePKCECodeChallenge(pkceCodeVerifier),
      code_challenge_method: 'S256',
    });
    return ok({ url: url.href, state, attempt });
  } catch (error) {
    return failed(error);
  }
}

/** Redeems the code. The ID token comes from the provider itself over TLS, which stands in for its signature. */
export async function finishLogin(client: LoginClient, request: SsoLoginRequest): Promise<Outcome<ProviderLogin>> {
  const checks = checksOf(client, request.attempt);
  const url = Object.assign(new URL(client.origin + CALLBACK_PATH), { search: request.query });
  if (url.searchParams.get('state') !== checks.expectedState) {
    return failed('this browser did not begin this login, or has already finished it');
  }
  try {
    const configuration = await connect(client);
    const tokens = await asClient(configuration, client, (one) => oidc.authorizationCodeGrant(one, url, checks));
    const idToken = tokens.claims();
    if (idToken === undefined) return failed('the provider sent no ID token');
    const readUserInfo = async (): Promise<ProviderClaims> =>
      configuration.serverMetadata().userinfo_endpoint === undefined
        ? {}
        : oidc.fetchUserInfo(configuration, tokens.access_token, idToken.sub);
    const accessToken = claimsOfAccessToken(tokens.access_token, { ...client, subject: idToken.sub });
    return ok({ subject: idToken.sub, ...(await readPerson(idToken, accessToken, readUserInfo, client.groupsClaim)) });
  } catch (error) {
    return failed(error);
  }
}

/** Asks the userinfo endpoint only for what the ID token lacks. */
async function readPerson(
  idToken: ProviderClaims,
  accessToken: ProviderClaims,
  readUserInfo: () => Promise<ProviderClaims>,
  claim: string,
): Promise<Omit<ProviderLogin, 'subject'>> {
  const isComplete = nameIn(idToken) !== null && groupsIn(idToken, claim) !== null;
  let userInfo: ProviderClaims = {};
  let because = areGroupsElsewhere(idToken, claim) ? 'you have more than the provider puts into a token' : null;
  try {
    if (!isComplete) userInfo = await readUserInfo();
  } catch (error) {
    because ??= causeOf(error);
  }
  const name = nameIn(idToken) ?? nameIn(userInfo) ?? 'person';
  const value = groupsIn(idToken, claim) ?? groupsIn(userInfo, claim) ?? groupsIn(accessToken, claim);
  if (value === null && because !== null) return { name, groups: { kind: 'unknown', because } };
  return { name, groups: { kind: 'seen', value: value ?? [] } };
}

/** Status 500 is no outage, because a provider may answer a made-up code with it. */
function isOutage(error: unknown): boolean {
  const { code, cause } = error as { code?: unknown; cause?: unknown };
  return code === 'OAUTH_TIMEOUT' || error instanceof TypeError || (cause instanceof Response && cause.status > 500);
}

const isClientRefused = (error: unknown): boolean =>
  error instanceof oidc.WWWAuthenticateChallengeError ||
  (error instanceof oidc.ResponseBodyError && ['invalid_client', 'unauthorized_client'].includes(error.error));

/** The library's own messages are general, and the specific one is in their cause. */
function causeOf(error: unknown): string {
  if (error instanceof oidc.ResponseBodyError || error instanceof oidc.AuthorizationResponseError) {
    const description = error.error_description ? ` (${error.error_description.slice(0, CAUSE_LIMIT)})` : '';
    return `the provider answered ${error.error.slice(0, CAUSE_LIMIT)}${description}`;
  }
  if (error instanceof oidc.WWWAuthenticateChallengeError) return `the provider answered with status ${error.status}`;
  const { code, cause } = error as { code?: unknown; cause?: unknown };
  if (code === 'OAUTH_TIMEOUT') return `the provider did not answer within ${TIMEOUT_SECONDS} seconds`;
  if (code === 'OAUTH_JWT_TIMESTAMP_CHECK_FAILED') return 'the clocks of this server and the provider differ';
  if (code === 'OAUTH_RESPONSE_IS_NOT_JSON') return 'the provider’s answer is not JSON';
  if (cause instanceof Response) return `the provider answered with status ${cause.status}`;
  if (!(cause instanceof Error)) return messageOf(error).slice(0, CAUSE_LIMIT);
  // `fetch` throws a TypeError for every fault of the network.
  const network = error instanceof TypeError ? (cause as NodeJS.ErrnoException) : null;
  return network ? `the provider cannot be reached (${network.code ?? network.message})` : causeOf(cause);
}
