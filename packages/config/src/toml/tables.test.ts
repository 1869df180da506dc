import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withoutTableAndComments, withTableValues } from './tables.ts';

const FILE = '# ours\nid = "acme"\n\n[ports]\nfrom = 1 # low\n';

test('the section is added to the end, once, and taken out again without a trace', () => {
  for (const text of [FILE, `\uFEFF${FILE.replaceAll('\n', '\r\n')}`]) {
    const end = text.includes('\r') ? '\r\n' : '\n';
    const added = withTableValues(text, 'region', { name: 'fra', credentials: null, machine: 'web1' });
    assert.equal(added, text + ['', '[region]', 'name = "fra"', 'machine = "web1"', ''].join(end));
    assert.equal(withTableValues(added, 'region', { name: 'fra', machine: 'web1' }), added);
    assert.equal(withoutTableAndComments(added, 'region'), text);
  }
});

test('a section that is there keeps its comments, its other keys and the tables around it', () => {
  const text = `id = "a"\n[region]\nname = 'fra' # Frankfurt\naddress = "10.0.0.1" # eth1\ncredentials = "instance-role"
copy_every = "1s"\n[region.end]\nname = "x"\n\n# our ports\n[ports]\nfrom = 1`;
  const changed = withTableValues(text, 'region', {
    name: 'fra',
    address: '10.0.0.2',
    credentials: null,
    bucket: 'https://b/$&',
  });
  assert.equal(
    changed,
    `id = "a"\n[region]\nname = 'fra' # Frankfurt\naddress = "10.0.0.2" # eth1\nbucket = "https://b/$&"
copy_every = "1s"\n[region.end]\nname = "x"\n\n# our ports\n[ports]\nfrom = 1\n`,
  );
  assert.equal(withoutTableAndComments(changed, 'region'), 'id = "a"\n# our ports\n[ports]\nfrom = 1\n');
});

test('a list replaces one of several lines, in the table that is named', () => {
  const before = '[offsite]\nrecipients = [ # [ours]\n  "a",\n]\nkeep_days = 3\n\n[region]\nbucket = "r"\n';
  const after = '[offsite]\nbucket = "o"\nrecipients = ["b"]\nkeep_days = 3\n\n[region]\nbucket = "r"\n';
  assert.equal(withTableValues(before, 'offsite', { bucket: 'o', recipients: ['b'] }), after);
});

test('a line inside a string is neither a header nor a key', () => {
  const text = `note = '''\n[region]\nname = "old"\n'''\n`;
  const added = withTableValues(text, 'region', { name: 'fra' });
  assert.equal(added, `${text}\n[region]\nname = "fra"\n`);
  assert.equal(withoutTableAndComments(added, 'region'), text);
});

test('a text that is not TOML is left for the parser to refuse', () => {
  const text = '[region]\nname = "fra\n';
  assert.equal(withTableValues(text, 'region', { name: 'ams' }), text);
  assert.equal(withoutTableAndComments(text, 'region'), text);
});
