import { entries, systemFinal, userFinal, userRetryable } from './entry.ts';

export const pageErrors = entries({
  'login-needed': userFinal({
    reason: 'The browser has no session, or its session has expired or was ended.',
    remedy: 'Run idunn open, and follow its link.',
  }),
  'login-link-invalid': userFinal({
    reason: 'The link was used already, has expired, or was made for another address.',
    remedy:
      'Run idunn open for a new link. If you did not use this one, idunn session list shows whether somebody did.',
  }),
  'login-passkey-refused': userFinal({
    reason: 'The passkey belongs to no invited person, or its answer is not valid.',
    remedy: 'Try again. If that fails too, ask an admin for a new link.',
  }),
  'login-sso-failed': userFinal({
    reason: 'The provider of single sign-on did not answer, or its answer is not valid.',
    remedy: 'Try again. If the provider is down, a passkey and idunn open still work.',
  }),
  'login-no-access': userFinal({
    reason: 'The provider knows the person, but no group or invitation gives them a role, or an admin removed them.',
    remedy: 'Ask an admin for access.',
  }),
  'sso-provider-unusable': userFinal({
    reason: 'The issuer is no OpenID Connect provider that Idunn can reach, or it refuses the client.',
    remedy: 'Check the issuer URL, the client ID and the client secret.',
  }),
  'person-exists': userFinal({
    reason: 'A person of this name is invited already.',
    remedy: 'Choose another name. For the same person, make a new link: idunn people link NAME.',
  }),
  'person-unknown': userFinal({
    reason: 'No person of this name is invited.',
    remedy: 'Run idunn people list.',
  }),
  'dashboard-domain-needed': userFinal({
    reason: 'Passkeys and single sign-on need the dashboard on a domain with a certificate.',
    remedy: 'Run idunn dashboard domain NAME.',
  }),
  'login-throttled': userFinal({
    reason: 'The credential is not valid, and too many others were not in the last minute.',
    remedy: 'Run idunn open, and follow its link: a valid link works at once.',
  }),
  'role-insufficient': userFinal({
    reason: 'The session’s roles do not allow the request.',
    remedy: 'Use the command line, or a link with the role that the refusal names: idunn open --role ROLE.',
  }),
  'session-unknown': userFinal({
    reason: 'No session or unused link has this id.',
    remedy: 'Run idunn session list.',
  }),
  'session-limit': userRetryable({
    reason: 'The fleet has as many sessions and unused links as it keeps.',
    remedy: 'Run idunn session list, and end some with idunn session end.',
  }),
  'page-origin-refused': userFinal({
    reason: 'The request names another host than the page’s, or comes from another site.',
    remedy: 'Use the address that idunn open prints. A proxy must pass the Host header on unchanged.',
  }),
  'webhook-unsigned': userFinal({
    reason: 'The delivery is not signed with the webhook secret of this service.',
    remedy: 'Run idunn webhook SERVICE, and paste its URL and secret into the forge.',
  }),
  'page-not-built': systemFinal({
    reason: 'This installation has no files of the page.',
    remedy: 'In a checkout, run npm run build. Otherwise install Idunn again.',
  }),
  'page-listen-failed': userRetryable({
    reason: 'The page’s port or certificate cannot be used.',
    remedy: 'Correct [page] in fleet.toml, or free the port, then run idunn open again.',
  }),
});
