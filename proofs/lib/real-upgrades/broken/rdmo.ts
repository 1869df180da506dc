// Broken upgrades of RDMO. Their author did not know the rules.
import { rdmo } from '../apps/rdmo.ts';
import { type BrokenUpgrade, fails } from '../broken-upgrade.ts';
import { failsInBrowser } from '../browser.ts';
import { loggedIn, PYTHON_PACKAGES, patched } from './patch.ts';

const PROJECTS = `${PYTHON_PACKAGES}/rdmo/projects`;

/** Django declares no cascades in SQLite, so the migration deletes what the cascade would. */
const CASCADE = `from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [("projects", "0063_alter_value_options")]
    operations = [migrations.RunSQL("DELETE FROM projects_membership")]
`;

const OPEN_INTERVIEW = `${rdmo.browserCheck}
await page.goto('/projects/1/interview/');
await page.locator('#main > *').first().waitFor({ state: 'attached' });`;

export const cases: BrokenUpgrade[] = [
  {
    name: 'rdmo-cascading-delete',
    app: rdmo,
    kind: 'rows',
    story: 'A migration drops the rows that tie users to their work, so their lists are empty (n8n-io/n8n pull 5392).',
    layer: { texts: { [`${PROJECTS}/migrations/0064_rebuild_users.py`]: CASCADE } },
    async isBroken(site) {
      const user = await loggedIn(rdmo, site);
      return (await user.json<{ count: number }>('/api/v1/projects/projects/user/?page=1')).count === 0;
    },
  },
  {
    name: 'rdmo-blank-interview',
    app: rdmo,
    kind: 'browser',
    story: 'The list looks normal, but opening an item leads to a blank page (immich-app/immich 21398).',
    config: patched({
      [`${PROJECTS}/static/projects/js/interview.js`]: 's/getElementById("main")/getElementById("interview")/',
    }),
    async isBroken(site) {
      await (await loggedIn(rdmo, site)).open('/projects/1/interview/');
      return failsInBrowser(site, OPEN_INTERVIEW);
    },
  },
  {
    name: 'rdmo-login-forbidden',
    app: rdmo,
    kind: 'login',
    story: 'Django no longer trusts the origin, so the login form answers 403 (sissbruecker/linkding 353).',
    config: patched({
      [`${PYTHON_PACKAGES}/django/middleware/csrf.py`]:
        's/request_origin == good_origin/request_origin in settings.CSRF_TRUSTED_ORIGINS/',
    }),
    async isBroken(site) {
      await site.visitor().open('/account/login/');
      return fails(rdmo.logIn(site.visitor()));
    },
  },
];
