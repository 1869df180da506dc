// Broken upgrades of Bugsink. Their author did not know the rules.
import { bugsink, reportAndSee } from '../apps/bugsink.ts';
import { type BrokenUpgrade, fails } from '../broken-upgrade.ts';
import { loggedIn, PYTHON_PACKAGES, patched, statusOf } from './patch.ts';

/** It adds the new key, but leaves filling it to a command that the owner is to run. */
const NEW_KEY = `from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("issues", "0028_migrate_empty_fixed_at")]
    operations = [migrations.AddField("issue", "project_number", models.IntegerField(null=True))]
`;

export const cases: BrokenUpgrade[] = [
  {
    name: 'bugsink-errors-after-login',
    app: bugsink,
    kind: 'logged-in reads',
    story: 'The login page works, but every page behind it answers 500 (nextcloud/server 44576).',
    config: patched({
      [`${PYTHON_PACKAGES}/bugsink/context_processors.py`]:
        "s/'logged_in_user':/'avatar': request.user.is_authenticated and request.user.avatar, &/",
    }),
    async isBroken(site) {
      const user = site.visitor();
      await user.open('/accounts/login/');
      // The login ends on a page that fails, but its session is valid.
      return (await fails(bugsink.logIn(user))) && (await statusOf(user, '/projects/')) === 500;
    },
  },
  {
    name: 'bugsink-history-hidden',
    app: bugsink,
    kind: 'comparison',
    story: 'Users and projects are there, but look empty until a manual migration (plausible/community-edition 116).',
    layer: { texts: { [`${PYTHON_PACKAGES}/issues/migrations/0029_issue_project_number.py`]: NEW_KEY } },
    config: patched({
      [`${PYTHON_PACKAGES}/issues/models.py`]: `s/^    is_muted = .*/&; project_number = models.IntegerField(null=True)/
s/^        if self.digest_order is None:/        if self._state.adding: self.project_number = self.project_id\\n&/`,
      [`${PYTHON_PACKAGES}/issues/views.py`]:
        's/Issue.objects.filter(project=project,/Issue.objects.filter(project_number=project.id,/',
    }),
    async isBroken(site) {
      const user = await loggedIn(bugsink, site);
      await reportAndSee(user);
      return !(await user.open('/issues/1/')).text.includes('Cart 1 is empty');
    },
  },
  {
    name: 'bugsink-digest-fails',
    app: bugsink,
    kind: 'jobs',
    story: 'The worker lacks a folder, so each task fails, and nothing new appears (paperless-ngx/paperless-ngx 5565).',
    config: patched({
      [`${PYTHON_PACKAGES}/ingest/tasks.py`]:
        's|^    from .views import .*|&; import tempfile; tempfile.mkdtemp(dir="/tmp/scratch")|',
    }),
    async isBroken(site) {
      const user = await loggedIn(bugsink, site);
      await user.open('/issues/1/', 'Cart 1 is empty');
      return fails(reportAndSee(user));
    },
  },
];
