# Loads the dashboards in this directory, which deploy/monitoring/dashboards.py generates.
apiVersion: 1
providers:
  - name: garam
    folder: Garam
    allowUiUpdates: true  # Edits last until Grafana restarts.
    options:
      path: /etc/grafana/provisioning/dashboards
