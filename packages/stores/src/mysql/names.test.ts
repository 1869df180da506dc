import assert from 'node:assert/strict';
import { test } from 'node:test';
import { otherDatabasesIn, withoutDatabase } from './names.ts';

const found = (body: string, old: string | null = null) =>
  otherDatabasesIn(body, { own: 'shop', old, objects: new Set(['log', 'tax']) });

test('another database is found, even if the dump does not say where it comes from', () => {
  for (const body of ['insert into prod.log SET n = 1', 'UPDATE `prod` . `log` SET n = 1', 'SET NEW.n = prod.tax(1)'])
    assert.deepEqual(found(body), ['prod'], body);
  assert.deepEqual(found('SELECT 1 FROM tax, prod.log', 'prod'), ['prod']);
});

test('a column, a text, a comment and the own database are no other database', () => {
  const body = `INSERT INTO shop.log SELECT NEW.tax, o.tax, 'FROM prod.log', EXTRACT(DAY FROM o.log) -- FROM prod.log
    FROM information_schema.TABLES o /* prod.log */ ON DUPLICATE KEY UPDATE log.tax = 1`;
  assert.deepEqual(found(body, 'prod'), []);
});

test('a view loses its database, and keeps a table of that name', () => {
  const view = "select @`shop`.`a`,`shop`.`b`,@`f`('from `shop`.`t`') from (@`shop` join `other`.`t`)";
  assert.equal(withoutDatabase(view.replaceAll('@', '`shop`.'), 'shop'), view.replaceAll('@', ''));
});
