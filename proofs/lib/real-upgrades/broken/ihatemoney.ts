// Broken upgrades of I Hate Money. Their author did not know the rules.
import assert from 'node:assert/strict';
import { ihatemoney } from '../apps/ihatemoney.ts';
import { type BrokenUpgrade, fails } from '../broken-upgrade.ts';
import { loggedIn, PYTHON_PACKAGES, patched, statusOf } from './patch.ts';

const PACKAGE = `${PYTHON_PACKAGES}/ihatemoney`;

const RESET = `import sqlalchemy
from alembic import op

revision = "5d1c0e7b42aa"
down_revision = "c941aaca38c2"


def upgrade():
    op.execute("SET FOREIGN_KEY_CHECKS = 0")
    for table in sqlalchemy.inspect(op.get_bind()).get_table_names():
        if table != "alembic_version":
            op.execute(f"DELETE FROM \`{table}\`")
    op.execute("SET FOREIGN_KEY_CHECKS = 1")
`;

const BILL = { date: '2025-03-01', amount: '27', payer: '1', payed_for: '1', bill_type: 'Expense' };

export const cases: BrokenUpgrade[] = [
  {
    name: 'ihatemoney-missing-column',
    app: ihatemoney,
    kind: 'logged-in reads',
    story: 'One page behind the login reads a column that no migration has added (miniflux/v2 499).',
    config: patched({
      [`${PACKAGE}/web.py`]:
        's/^def settle_bill():/&\\n    db.session.execute(db.text("SELECT id FROM person WHERE disabled"))/',
    }),
    async isBroken(site) {
      const user = await loggedIn(ihatemoney, site);
      await ihatemoney.checkData(user);
      return (await statusOf(user, '/flat/settle_bills')) === 500;
    },
  },
  {
    name: 'ihatemoney-edit-not-saved',
    app: ihatemoney,
    kind: 'nothing',
    story: 'The app says that it has saved a change, but it has not (ajnart/homarr 1742).',
    config: patched({ [`${PACKAGE}/web.py`]: '/form.save(bill, g.project)/{n;s/commit/flush/}' }),
    async isBroken(site) {
      const user = await loggedIn(ihatemoney, site);
      const what = `Groceries, week 7, receipt ${Date.now()}`;
      const { text } = await user.submit('/flat/edit/7', { what, ...BILL, original_currency: 'XXX' });
      assert.match(text, /The bill has been modified/);
      return !text.includes(what);
    },
  },
  {
    name: 'ihatemoney-database-reset',
    app: ihatemoney,
    kind: 'rows',
    story: 'With the same compose file, the app starts as if new, and all tables are empty (immich-app/immich 21901).',
    layer: { texts: { [`${PACKAGE}/migrations/versions/5d1c0e7b42aa_rebuild.py`]: RESET } },
    async isBroken(site) {
      await site.visitor().open('/');
      return fails(ihatemoney.logIn(site.visitor()));
    },
  },
];
