import { render } from 'preact';
import { App } from './app.tsx';
import { routeOf } from './route.ts';
import { finishSingleSignOn } from './session.ts';
import { preloadPage } from './shown-page.tsx';
import { ConsoleStore } from './store.ts';

function startConsole(): void {
  // This comes first, because the store reads its route from the URL's fragment.
  const signedOn = finishSingleSignOn();
  const store = new ConsoleStore(() => render(<App store={store} />, document.body));
  void signedOn.finally(store.identify);
}

startConsole();
preloadPage(routeOf(location.hash));
