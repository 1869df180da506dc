import { contradicts, FEATURES, type Feature, PLACES, refusedCell, type TargetPlace } from '@idunn/config';
import { table } from './reference-keys.ts';

const features = Object.keys(FEATURES) as readonly Feature[];
const places = Object.keys(PLACES) as readonly TargetPlace[];

const wayOut = (feature: Feature, place: TargetPlace): string | undefined =>
  contradicts(feature, place) ? undefined : refusedCell(feature, [place])?.wayOut;
const refusedAt = (place: TargetPlace): readonly Feature[] =>
  features.filter((one) => wayOut(one, place) !== undefined);

function mark(feature: Feature, place: TargetPlace): string {
  if (contradicts(feature, place)) return '';
  return wayOut(feature, place) === undefined ? 'yes' : '**no**';
}

function waysOut(place: TargetPlace): readonly string[] {
  const groups = Map.groupBy(refusedAt(place), (feature) => wayOut(feature, place) ?? '');
  const rows = [...groups].map(([text, refused]) => [
    refused.map((feature) => FEATURES[feature]).join('; '),
    text.replace(/\w+ = (?:"\w+"|true)|\[+\w+\]+|\{[^}]+\}/g, '`$&`'),
  ]);
  return rows.length === 0 ? [] : [`### ${PLACES[place]}`, table(['refused', 'way out'], rows)];
}

/** The body of the page, from the table that planning reads. */
export function combinationSections(): readonly string[] {
  const counts = places.map((place) => refusedAt(place).length);
  const total = counts.reduce((sum, count) => sum + count);
  return [
    'Every feature works on the daemon’s own machine, with the driver `process` and the built-in router. ' +
      'Each column is another choice in a binding. A service with several of them needs a yes in each. ' +
      '`idunn doctor` names the services that have no backups, no `idunn exec` or no maintenance mode.',
    'A **no** is refused, with the way out that is listed below. A yes means that planning accepts the pair; the ' +
      'feature’s own page says what else it needs. An empty cell is a contradiction, ' +
      'or a pair that another column shows. ' +
      'In a region, a Compose project may have replicas and shared_writers, unlike any other service.',
    `${total} cells are refused, ${refusedAt('windows').length} of them on Windows.`,
    table(
      ['feature', ...places.map((place) => PLACES[place])],
      [
        ...features.map((feature) => [FEATURES[feature], ...places.map((place) => mark(feature, place))]),
        ['**refused**', ...counts.map(String)],
      ],
    ),
    '## Ways out',
    ...places.flatMap(waysOut),
  ];
}
