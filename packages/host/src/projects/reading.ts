import { join } from 'node:path';
import { PROJECT_ARTIFACTS, PROJECT_STORE } from '@idunn/config';
import { ok } from '@idunn/kernel';
import { type ProjectPort, stagePaths, stagesDirectory } from '@idunn/release';
import type { Projects } from './projects.ts';

/** Gives the planner a port that reads a staged tree with this machine's Compose. */
export function projectReading(projects: Projects, cache: string): ProjectPort {
  const treeOf = (stage: string): string => stagePaths(stagesDirectory(cache), stage).tree;
  return {
    async outline(order, stage, signal, unstaged) {
      const { driver, context } = await projects.load();
      await driver.writePlaceholders(treeOf(stage), unstaged);
      const unenforced = await driver.unenforcedLimits(context);
      // Docker's answer matters only if the plan promises limits. Other plans can be made while Docker is down.
      if (!unenforced.ok && (order.boundLimits || order.isPreview)) return unenforced;
      const outline = await driver.outlineProject(
        context,
        order,
        treeOf(stage),
        signal,
        unenforced.ok ? unenforced.value : [],
        async (inspection, outlined) => {
          const { model, declared } = inspection;
          return {
            ...(declared && driver.declaredInOutline(await driver.withProxyFiles(context, order, declared))),
            ...(await driver.commonNamesOf(context, order, model, signal)),
            ...(await driver.storageQuestions(context, order, outlined, model)),
            ...(await driver.apartQuestions(context, order, inspection, signal)),
          };
        },
      );
      return outline.ok ? ok(await driver.withTakeOver(context, order, outline.value)) : outline;
    },
    async survey(order, stage, signal) {
      const { driver, context } = await projects.load();
      return driver.surveyProject(context, order, treeOf(stage), signal, async (survey, inspection) => ({
        ...(survey.declared && { declared: await driver.withProxyFiles(context, order, survey.declared) }),
        ...(await driver.surveyEngine(context, order, survey, inspection)),
        ...(await driver.commonNamesOf(context, order, inspection.model, signal)),
      }));
    },
    async abandoned({ root, release, outline }, next) {
      const { driver, context } = await projects.load();
      const [data, tree] = [join(root, PROJECT_STORE.path), context.artifactPath(release, PROJECT_ARTIFACTS.tree)];
      return driver.abandonedData({ data, tree }, outline, next);
    },
  };
}
