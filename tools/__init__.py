"""The tools of Garam's development: the static checks, and the cluster launcher."""
