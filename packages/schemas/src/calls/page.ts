import { get, post } from './call.ts';

/** The calls that decide who may use the dashboard, and where. */
export const page = {
  getPage: get('/v1/page', 'Where the daemon listens for browsers', 'pageAddress'),
  makeLink: post('/v1/page/links', 'Make a link that logs in once', 'linkRequest', 'pageLink'),
  getDashboardDomain: get('/v1/page/domain', 'The dashboard’s domain, with DNS and certificate', 'dashboardDomain'),
  setDashboardDomain: post('/v1/page/domain', 'Set or remove that domain', 'dashboardDomainRequest', 'dashboardDomain'),
  listPeople: get('/v1/people', 'The invited people', 'people'),
  invitePerson: post('/v1/people', 'Invite a person by a link', 'personRoleRequest', 'personLink'),
  changePerson: post('/v1/people/role', 'Replace a person’s role and services', 'personRoleRequest', 'people'),
  linkPerson: post('/v1/people/link', 'Make a link for another passkey', 'personLinkRequest', 'personLink'),
  removePerson: post('/v1/people/remove', 'Remove a person, and end their sessions', 'personRequest', 'people'),
  allowPerson: post('/v1/people/allow', 'Unblock a removed person’s account', 'personRequest', 'people'),
  getSso: get('/v1/page/sso', 'The settings of single sign-on, never its secret', 'ssoSettings'),
  setSso: post('/v1/page/sso', 'Set up or change single sign-on', 'ssoRequest', 'ssoSettings'),
  removeSso: post('/v1/page/sso/remove', 'Turn single sign-on off', 'ssoRemoveRequest', 'ssoSettings'),
  listSessions: get('/v1/page/sessions', 'Sessions and unused links', 'sessions'),
  endSessions: post('/v1/page/sessions/end', 'End one session, or all', 'endSessionsRequest', 'sessions'),
};
