import { useLayoutEffect, useRef } from 'preact/hooks'
import { Link } from './link.tsx'
import { pages } from './pages.ts'
import { currentPage } from './url-state.ts'

/** The application shell: the navigation menu, and the current page with its heading. */
export function App() {
  const page = pages.find(({ name }) => name === currentPage.value) ?? pages[0]!
  const heading = useRef<HTMLHeadingElement>(null)
  const previousPage = useRef(page)
  useLayoutEffect(() => {
    document.title = `${page.title} · StrataKV`
    // Moving the focus to the heading makes screen readers announce the new page. On the initial load, the browser
    // already does that.
    if (previousPage.current !== page) heading.current?.focus()
    previousPage.current = page
  }, [page])
  return (
    <>
      <a class="skip" href="#content">
        Skip to content
      </a>
      <header class="top">
        <strong class="brand">StrataKV</strong>
        <nav aria-label="Pages">
          <ul>
            {pages.map(({ name, title }) => (
              <li key={name}>
                <Link to={`?page=${name}`} isCurrent={name === page.name}>
                  {title}
                </Link>
              </li>
            ))}
          </ul>
        </nav>
      </header>
      <main id="content">
        <h1 ref={heading} tabIndex={-1}>
          {page.title}
        </h1>
        <page.Content />
      </main>
    </>
  )
}
