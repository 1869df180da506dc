// Broken upgrades of Bugsink. Their author did not know the rules.
import { bugsink } from '../apps/bugsink.ts';
import { type BrokenUpgrade, fails } from '../broken-upgrade.ts';
import { PYTHON_PACKAGES, patched, statusOf } from './patch.ts';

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
];
