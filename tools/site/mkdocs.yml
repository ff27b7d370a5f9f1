# The settings of the site. main.go adds the pages and the navigation.
site_name: AS
site_description: A self-hosted auto scaling service for containers, virtual machines and processes.

theme:
  name: material
  font: false # the site loads nothing from other hosts
  palette:
    primary: blue grey
  features: [navigation.indexes, navigation.top, search.highlight]

extra_css: [manual.css]

# With repo_url, each page would ask GitHub for the number of stars.
extra:
  generator: false
  social:
    - icon: fontawesome/brands/github
      link: https://github.com/asctl/as
      name: The repository

markdown_extensions:
  - pymdownx.highlight:
      guess_lang: false
  - pymdownx.superfences
  - toc:
      permalink: true
      toc_depth: 3
      # The anchors are those of GitHub, so that a link works in both places.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}
