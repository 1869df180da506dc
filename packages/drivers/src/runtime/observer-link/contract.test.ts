import { observerPortContract } from '@idunn/authority/testing';
import { sampleWorkload } from '@idunn/readiness/testing';
import { bootId, linked, ObserverFixture } from './testing/observer-process.ts';

const program = sampleWorkload({ target: 'game', stateful: false, bootId });

observerPortContract('the link to the observer program', async (t) => {
  const fleet = new ObserverFixture();
  t.after(() => fleet.dispose());
  fleet.enrol(program);
  await fleet.start();
  const observer = fleet.link();
  await linked(observer);
  const speak = async (): Promise<void> => void (await fleet.connect()).write(program.line(1));
  return { ...program, observer, speak, cut: () => fleet.kill() };
});
