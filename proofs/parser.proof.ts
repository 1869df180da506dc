import { randomInt } from 'node:crypto';
import { compareParsers } from '@idunn/router/testing';
import { claim, type Proof } from './lib/proof.ts';

export const proof: Proof = {
  name: 'parser',
  promise: 'The router reads every request and answer as Node’s own parser does, or refuses it.',
  run({ quick, note }) {
    const seeds = quick ? { from: 5_000, count: 10_000 } : { from: randomInt(2 ** 31), count: 1_000_000 };
    note(`${seeds.count} seeds from ${seeds.from}, for requests and for answers`);
    const [requests, answers] = [compareParsers('request', seeds), compareParsers('answer', seeds)];
    const faults = [...requests.faults, ...answers.faults];
    for (const fault of faults) note(JSON.stringify(fault));
    const fewest = Math.min(...[requests, answers].flatMap(({ counts }) => [counts.passed, counts.refused]));
    return Promise.resolve({
      figures: { seeds, requests: requests.counts, answers: answers.counts, disagreed: faults.length },
      claims: [
        claim('nothing is passed on that Node refuses or reads otherwise', faults.length === 0),
        claim('a fifth of the cases passed, and a fifth were refused', fewest > seeds.count / 5),
      ],
    });
  },
};
