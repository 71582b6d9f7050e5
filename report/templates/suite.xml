<?xml version="1.0" encoding="UTF-8"?>
{%- macro failures(case) %}{% for failure in case.failures %}{{ failure.kind }}: {{ failure.message }}
at {{ failure.location }}
{% for line in failure.details %}{{ line }}
{% endfor %}to reproduce: {{ failure.replay }}
{% endfor %}{% endmacro %}
<testsuites name="atomfix test">
  <testsuite name="{{ name }}" tests="{{ cases|length }}" failures="{{ failed }}" errors="0" skipped="{{ skipped }}" time="{{ seconds|round(3) }}">
    {%- for case in cases %}
    <testcase classname="{{ name }}" name="{{ case.name }}" time="{{ case.seconds|round(3) }}">
      {%- if case.verdict == "Failed" %}
      <failure message="{{ case.summary }}">{{ failures(case) }}</failure>
      {%- elif case.verdict == "Skipped" %}
      <skipped message="{{ case.summary }}">{{ failures(case) }}</skipped>
      {%- else %}
      <system-out>{{ case.summary }}</system-out>
      {%- endif %}
      {%- if case.listed %}
      <system-err>{% for one in case.listed %}{{ one.title }}: {{ one.places|join(" and ") }}
{% endfor %}</system-err>
      {%- endif %}
    </testcase>
    {%- endfor %}
  </testsuite>
</testsuites>
