import { type ApiCall, get, post } from './call.ts';

/** The calls that only the page's listener serves. The operator's socket has none of them. */
export const LOGIN: Readonly<Record<string, ApiCall>> = {
  logIn: post('/v1/session', 'Spend a link, for a cookie and a key', 'loginRequest', 'login'),
  getChallenge: post('/v1/session/challenge', 'Begin to use a passkey', 'challengeRequest', 'passkeyChallenge'),
  logInByPasskey: post('/v1/session/passkey', 'Log in with a new or known passkey', 'passkeyRequest', 'login'),
  linkDevice: post('/v1/session/device', 'Make a link for one’s own next device', 'passkeyProof', 'personLink'),
  getSsoOffer: get('/v1/session/sso', 'Whether there is single sign-on', 'ssoOffer'),
  startSso: post('/v1/session/sso/start', 'Begin a login at the provider', null, 'ssoStart'),
  logInBySso: post('/v1/session/sso', 'Log in with the provider’s answer', 'ssoLoginRequest', 'login'),
  getSession: get('/v1/session', 'Who is logged in', 'session'),
  logOut: post('/v1/session/end', 'End this session', null, 'sessionEnded'),
};
