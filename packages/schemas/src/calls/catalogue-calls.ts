import { get, post } from './call.ts';

const AT = '/v1/targets/:target/template';

/** The calls about catalogues of apps. `pasteProject` adds a service from one. */
export const catalogue = {
  listApps: get('/v1/catalogue', 'The apps of all catalogues', 'appList', { query: 'appsQuery' }),
  refreshApps: post('/v1/catalogue/refresh', 'Fetch all catalogues now', 'refreshAppsRequest', 'appList'),
  changeCatalogue: post('/v1/catalogue/sources', 'Add or remove a catalogue', 'changeCatalogueRequest', 'appList'),
  getAppLogo: get('/v1/catalogue/logo', 'The logo of an app', 'appLogo', { query: 'appLogoQuery' }),
  getTemplate: get(AT, 'The template of a service, and its update', 'serviceTemplate'),
  updateTemplate: post(AT, 'Store the merged update of a template', 'updateTemplateRequest', 'templateUpdated'),
  revealLogin: post(`${AT}/login`, 'The login that Idunn has generated', 'revealLoginRequest', 'templateLogin'),
};
