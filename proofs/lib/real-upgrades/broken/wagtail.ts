// Broken upgrades of the Wagtail site. Their author did not know the rules.
import { wagtail } from '../apps/wagtail.ts';
import type { BrokenUpgrade } from '../broken-upgrade.ts';
import type { Visitor } from '../visitor.ts';
import { loggedIn, patched, statusOf } from './patch.ts';

const MODELS = '/app/home/models.py';

const FAILING_ARTICLES = `from wagtail.models import Page


class HomePage(Page):
    def get_context(self, request, *args, **kwargs):
        context = super().get_context(request, *args, **kwargs)
        if self.depth > 3:
            context["author"] = self.owner.profile.name
        return context
`;

const HIDDEN_ARTICLES = `from django.http import Http404
from wagtail.models import Page


class HomePage(Page):
    def public_children(self):
        return self.get_children().live().exclude(url_path__contains="/recipes/article")

    def route(self, request, path_components):
        if path_components and not self.public_children().filter(slug=path_components[0]).exists():
            raise Http404
        return super().route(request, path_components)
`;

/** Sends the form that adds a document. Returns the status of the answer. */
async function upload(user: Visitor): Promise<number> {
  const path = '/admin/documents/add/';
  await user.open(path);
  const form = new FormData();
  form.set('csrfmiddlewaretoken', user.cookies.get('csrftoken') ?? '');
  form.set('title', 'Prices');
  form.set('file', new Blob(['Bread costs 3.']), 'prices.txt');
  const encoded = new Response(form);
  const headers = { 'content-type': encoded.headers.get('content-type') ?? '' };
  return (await user.fetch(path, { method: 'POST', headers, body: await encoded.text() })).status;
}

export const cases: BrokenUpgrade[] = [
  {
    name: 'wagtail-articles-fail',
    app: wagtail,
    kind: 'public errors',
    story: 'The front page and the lists work, but every article answers 500 (TryGhost/Ghost 20441).',
    layer: { texts: { [MODELS]: FAILING_ARTICLES } },
    async isBroken(site) {
      await site.visitor().open('/news/', 'Article 2 of news');
      return (await statusOf(site.visitor(), '/news/article-2/')) === 500;
    },
  },
  {
    name: 'wagtail-some-articles-gone',
    app: wagtail,
    kind: 'comparison',
    story: 'Some articles answer 404, and their list shows only its heading (TryGhost/Ghost 17558).',
    layer: { texts: { [MODELS]: HIDDEN_ARTICLES } },
    config: patched({ '/app/home/templates/home/home_page.html': 's/get_children.live/public_children/' }),
    async isBroken(site) {
      await site.visitor().open('/news/article-2/');
      return (await statusOf(site.visitor(), '/recipes/article-2/')) === 404;
    },
  },
  {
    name: 'wagtail-uploads-denied',
    app: wagtail,
    kind: 'nothing',
    story: 'The image no longer runs as root, who owns the volume. Only uploads fail (Leantime/leantime 2947).',
    config: { User: '1000:1000', Env: ['HOME=/tmp'] },
    async isBroken(site) {
      const user = await loggedIn(wagtail, site);
      await wagtail.checkData(user);
      return (await upload(user)) === 500;
    },
  },
];
