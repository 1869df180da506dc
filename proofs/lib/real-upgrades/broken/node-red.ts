// Broken upgrades of Node-RED. Their author did not know the rules.
import { use } from '../app.ts';
import { nodeRed } from '../apps/node-red.ts';
import { type BrokenUpgrade, fails } from '../broken-upgrade.ts';
import { failsInBrowser } from '../browser.ts';
import { loggedIn, patched, statusOf } from './patch.ts';

const MODULES = '/app/node_modules/@node-red';

export const cases: BrokenUpgrade[] = [
  {
    name: 'node-red-missing-type',
    app: nodeRed,
    kind: 'comparison',
    story: 'One type of node does not load, so no flow starts, and their pages are gone (node-red-dashboard 538).',
    config: patched({ [`${MODULES}/nodes/core/function/80-template.js`]: 's|("mustache")|("mustache/lib")|' }),
    async isBroken(site) {
      await nodeRed.checkData(await loggedIn(nodeRed, site));
      return (await statusOf(site.visitor(), '/rooms/kitchen')) === 404;
    },
  },
  {
    name: 'node-red-empty-editor',
    app: nodeRed,
    kind: 'browser',
    story: 'The server sends the page of the editor, but the screen stays empty (n8n-io/n8n 14114).',
    config: patched({ [`${MODULES}/editor-client/public/red/red.min.js`]: '1s|^|var base=window.editorConfig.base;|' }),
    async isBroken(site) {
      await use(nodeRed, site);
      return failsInBrowser(site, nodeRed.browserCheck);
    },
  },
  {
    name: 'node-red-password-refused',
    app: nodeRed,
    kind: 'login',
    story: 'The right password gets "Login failed" (hassio-addons/app-node-red 68).',
    config: patched({
      [`${MODULES}/editor-api/lib/auth/users.js`]:
        's/compare(password, user.password)/compare(user.password, password)/',
    }),
    async isBroken(site) {
      await nodeRed.browseAnonymously(site.visitor());
      return fails(nodeRed.logIn(site.visitor()));
    },
  },
];
