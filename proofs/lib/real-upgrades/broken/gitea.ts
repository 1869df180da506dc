// Broken upgrades of Gitea. Their author did not know the rules.

import { USER } from '../app.ts';
import { gitea } from '../apps/gitea.ts';
import type { BrokenUpgrade } from '../broken-upgrade.ts';
import { failsInBrowser } from '../browser.ts';
import { loggedIn, quoted, statusOf } from './patch.ts';

const GITEA = 'start-stop-daemon --start --chuid git:git --pidfile /none --exec /usr/local/bin/gitea --';

/** Templates and scripts are built into the program. An edited copy outside the volume takes the place of one. */
function withEdited(asset: string, sedScript: string): NonNullable<BrokenUpgrade['config']> {
  const start = `mkdir -p $(dirname /app/custom/${asset})
${GITEA} embedded view ${asset} | sed ${quoted(sedScript)} > /app/custom/${asset}
exec ${GITEA} web --custom-path /app/custom --config /data/gitea/conf/app.ini`;
  return { Cmd: ['sh', '-ec', start] };
}

/** The report's cause was a template. This version would answer 200 for that, so Git fails in its place. */
const FAILING_GIT = `#!/bin/sh
case " $* " in *" rev-list "*) echo 'fatal: unrecognized argument' >&2; exit 128 ;; esac
exec /usr/bin/git "$@"
`;

const OPEN_MENU = `await page.goto('/user/login');
await page.fill('[name=user_name]', '${USER.name}');
await page.fill('[name=password]', '${USER.password}');
await page.press('[name=password]', 'Enter');
await page.waitForURL('/', { waitUntil: 'domcontentloaded' });
const menu = page.locator('#navbar .dropdown').last();
await menu.and(page.locator('[aria-haspopup]')).click();
await menu.getByText('Sign Out').waitFor();`;

export const cases: BrokenUpgrade[] = [
  {
    name: 'gitea-repository-pages',
    app: gitea,
    kind: 'public errors',
    story: 'Opening any repository answers 500, while the lists of repositories work (go-gitea/gitea 17062).',
    layer: { texts: { '/usr/local/bin/git': FAILING_GIT }, script: 'chmod +x usr/local/bin/git' },
    async isBroken(site) {
      await site.visitor().open('/explore/repos', 'website');
      return (await statusOf(site.visitor(), '/ada/website')) === 500;
    },
  },
  {
    name: 'gitea-admin-dashboard',
    app: gitea,
    kind: 'logged-in reads',
    story: 'A template fails, so the administrator’s dashboard shows the error page (go-gitea/gitea 19074).',
    config: withEdited('templates/admin/dashboard.tmpl', 's/{{if .NeedUpdate}}/{{if .SignedUser.NeedUpdate}}/'),
    async isBroken(site) {
      const user = await loggedIn(gitea, site);
      await gitea.checkData(user);
      // Gitea sends the status 200 before it renders a template.
      return (await user.fetch('/-/admin')).text.includes('Internal Server Error');
    },
  },
  {
    name: 'gitea-dead-controls',
    app: gitea,
    kind: 'browser',
    story: 'Pages appear, but menus do not open, and the log shows nothing (open-webui/open-webui 13625).',
    config: withEdited(
      'public/assets/js/index-domready.a9e3e9a4.js',
      's/fa(".ui.dropdown:not(.custom)"/window.config.menus.observe(".ui.dropdown:not(.custom)"/',
    ),
    async isBroken(site) {
      await gitea.browse(await loggedIn(gitea, site));
      return failsInBrowser(site, OPEN_MENU);
    },
  },
];
